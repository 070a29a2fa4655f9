package cuda

import "strings"

// product describes the matrix product C = start + A·B. Each entry is one chain of FMAs (src/product.cuh).
type product struct {
	a, b, c      Pointer
	start        Pointer // initial row, shared by all rows of C; a null pointer means zeros; ignored if gated is set
	rows         int     // number of rows
	depth, width int     // A is rows × depth, and C is rows × width
	gated        bool    // sum in blocks of 32 units, which ../DESIGN.md requires for products over gates
	bf16         bool    // use bf16 if that is the engine's precision
}

// sharedTerms is the number of terms of each dot product that a block holds in shared memory at a time, including
// padding. A block has two such buffers, for double buffering.
const sharedTerms = 8 + 4

// product launches the kernel for p.
func (e *Engine) product(p product) {
	const high, wide, threads, shared = 64, 128, 256, 4 * 2 * sharedTerms * (64 + 128)
	args := productArgs{a: p.a, b: p.b, start: p.start, c: p.c, n: int32(p.rows), depth: int32(p.depth), width: int32(p.width)}
	kernel := "product_plain"
	if p.gated {
		kernel = "product_gated"
	}
	if p.bf16 && e.bf16 { // the tensor-core kernel uses the same block size
		kernel = "tensor" + strings.TrimPrefix(kernel, "product")
	}
	Launch(e.Queue, kernel, (p.rows+high-1)/high*((p.width+wide-1)/wide), threads, shared, args)
}

// tile is the shape, in threads, of a block that computes an outer product. Each thread computes 8 × 8 entries.
type tile struct{ down, across int }

// Limits of src/outer.cuh. A tile has at most tileHigh × tileWide entries. Shared memory holds two buffers of tileTall
// rows each. It also holds tileParked int64 sums for each of 256 threads.
const (
	tileHigh, tileWide, tileTall, tileParked = 128, 256, 16 + 1, 6

	tileShared = 4*2*tileTall*(tileHigh+tileWide) + 8*tileParked*256 // bytes
)

// tileOf returns the tile of at most 256 threads that leaves the fewest threads idle on a height × width matrix. Ties
// go to the tile that reads the least data.
func tileOf(height, width int) (best tile) {
	bestCost := 0
	for down := 2; down <= min(tileHigh/8, (height+15)/16*2); down += 2 {
		t := tile{down, min(128/down, (width+15)/16, tileWide/16) * 2}
		if all := t.count(height, width) * (1024 + down + t.across); bestCost == 0 || all < bestCost {
			best = t
			bestCost = all
		}
	}
	return best
}

// count returns the number of tiles that cover a matrix.
func (t tile) count(height, width int) int {
	return ((height + 8*t.down - 1) / (8 * t.down)) * ((width + 8*t.across - 1) / (8 * t.across))
}

// Tensor numbers in an error mark, as in src/arith.cuh.
const (
	refused  = 0
	tensorU  = 5
	tensorWx = 6
	summed   = 7
)

// outer holds the arguments for computing a weight gradient as a sum of outer products (see src/outer.cuh).
type outer struct {
	a, b, runs, groupsAt Pointer
	groups               int
	sums, worst          Pointer
	step                 int
	height, width        int
	tensor               int
	bf16                 bool // use bf16 if that is the engine's precision
}

// outer launches the kernel for p.
func (e *Engine) outer(p outer) {
	kernel := "outer_sums"
	t := tileOf(p.height, p.width)
	threads := (t.down*t.across + 31) / 32 * 32
	if p.bf16 && e.bf16 {
		kernel = "tensor_outer"
		t = tile{64 / 8, 128 / 8}
		threads = 256
	}
	tiles := t.count(p.height, p.width)
	Launch(e.Queue, kernel, tiles*p.groups, threads, tileShared, outerArgs{
		a: p.a, b: p.b, runs: p.runs, groups: p.groupsAt, sums: p.sums, worst: p.worst,
		step: int32(p.step), height: int32(p.height), width: int32(p.width),
		down: int32(t.down), across: int32(t.across), tiles: int32(tiles), tensor: int32(p.tensor),
	})
}
