// All kernels of a DKT training step, by ../../DESIGN.md: the bits of the CPU paths.
#include <device.cuh>

#include "arith.cuh"
#include "product.cuh"

#include "cell.cuh"
#include "channel.cuh"
#include "tiles.cuh"

#include "lstm.cuh"
#include "outer.cuh"
#include "point.cuh"
#include "recurrent.cuh"
#include "tensor.cuh"
