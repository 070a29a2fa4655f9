// All kernels of a training step of the architecture rekt, by ../../../DESIGN.md: the bits of the CPU paths.
#include <device.cuh>
#include <warp.cuh>

// This module takes the functions of these headers, but not their kernels: a kernel's name belongs to one module.
#pragma push_macro("KERNEL")
#undef KERNEL
#define KERNEL(...)
#include "../../src/arith.cuh"
#include "../../src/product.cuh"

#include "../../src/cell.cuh"
#include "../../src/point.cuh"
#pragma pop_macro("KERNEL")

namespace rekt {

#include "wave.cuh"

#include "plan.cuh"
#include "tile.cuh"

#include "question.cuh"

#include "heads.cuh"
#include "inputs.cuh"
#include "matrices.cuh"
#include "streams.cuh"
#include "weights.cuh"

}
