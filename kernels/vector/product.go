package vector

import (
	"math/bits"
	"unsafe"

	"cohort/kernels"
)

// ProductArgs are the arguments of Product. Strides are in bytes.
//
// C[r][n] is computed by acc = fma(A[r][k], B[k][n], acc) for ascending k; such a sum is called a chain. The chains of
// row r start from the floats at Start[r] + At, or from +0 if Start is nil. B is stored as panels of shape [K][tile
// columns], and the last panel may be half as wide. K and Rows must be at least 1.
type ProductArgs struct {
	A      *float32
	ARow   int
	B      *float32
	BPanel int // stride between panels
	C      *float32
	CRow   int
	K      int
	Start  *unsafe.Pointer
	At     int
	Add    int // if not 0, the results are added to C instead of overwriting it
	Ahead      // memory to prefetch; on return, the part not yet prefetched
	rounds int // number of tiles that one kernel call computes

	Rows, Columns int
}

// Ahead is a memory range to prefetch. A product spreads the prefetches between its FMAs, where they are almost free.
// Back-to-back prefetches would stall like loads. Only the amd64 kernels prefetch.
type Ahead struct {
	at      uintptr // used only by prefetch instructions, which accept any address
	fetches int     // number of prefetches, two cache lines each
}

// AheadOf returns the memory range of v.
func AheadOf(v []float32) Ahead {
	return Ahead{uintptr(unsafe.Pointer(unsafe.SliceData(v))), (len(v) + 31) / 32}
}

func (portable) Product(p *ProductArgs) { portableProduct(p, kernels.FMA) }

// portableProduct computes a matrix product. The callback adds one term, x·y, to a running sum.
func portableProduct(p *ProductArgs, link func(x, y, chain float32) float32) {
	for at := 0; at < p.Columns; at += portableColumns {
		width := min(portableColumns, p.Columns-at)
		b := OffsetPointer(p.B, at/portableColumns*p.BPanel)
		for r := range p.Rows {
			var room [portableColumns]float32
			chains := room[:width]
			if p.Start != nil {
				copy(chains, unsafe.Slice((*float32)(unsafe.Add(*OffsetPointer(p.Start, r*pointerSize), p.At+4*at)), width))
			}
			for k, x := range unsafe.Slice(OffsetPointer(p.A, r*p.ARow), p.K) {
				for n, y := range unsafe.Slice(OffsetPointer(b, 4*k*width), width) {
					chains[n] = link(x, y, chains[n])
				}
			}
			c := unsafe.Slice(OffsetPointer(p.C, r*p.CRow+4*at), width)
			for n := 0; p.Add != 0 && n < width; n++ {
				chains[n] += c[n]
			}
			copy(c, chains)
		}
	}
}

// productKernels holds a path's kernels, indexed by tile height minus one and then by width: half a panel, one panel or
// two panels. Tall tiles have no two-panel kernel.
type productKernels [][3]func(p *ProductArgs)

// cachedWeights is the size in bytes of the block of B that is multiplied by all rows before moving on. It is small
// enough to stay in the L1 cache.
const cachedWeights = 16 << 10

// run computes a product whose panels have the given number of columns.
func (k productKernels) run(p *ProductArgs, columns int) {
	if p.Rows <= len(k) {
		k.runRows(p, p.Rows, p.Columns, columns)
		return
	}
	// Use tiles of about equal height, because short tiles are less efficient.
	tiles := (p.Rows + len(k) - 1) / len(k)
	low, high := p.Rows/tiles, p.Rows%tiles
	panels := max(1, cachedWeights/(4*p.K*columns))
	a := p.A
	b := p.B
	c := p.C
	start := p.Start
	at := p.At
	for panel := 0; panel*columns < p.Columns; panel += panels {
		left := panel * columns
		for tile, row := 0, 0; tile < tiles; tile++ {
			p.A = OffsetPointer(a, row*p.ARow)
			p.B = OffsetPointer(b, panel*p.BPanel)
			p.C = OffsetPointer(c, row*p.CRow+4*left)
			if start != nil {
				p.Start = OffsetPointer(start, row*pointerSize)
				p.At = at + 4*left
			}
			height := low
			if tile < high {
				height++
			}
			k.runRows(p, height, min(panels*columns, p.Columns-left), columns)
			row += height
		}
	}
}

// runRows computes a row of tiles, width columns wide, with the widest tiles that fit.
func (k productKernels) runRows(p *ProductArgs, height, width, columns int) {
	for size := 2; ; size-- {
		kernel := k[height-1][size]
		each := columns << size / 2
		if kernel == nil || width < each {
			continue
		}
		rest := width & (each - 1) // columns is a power of two
		done := width - rest
		p.rounds = done >> bits.TrailingZeros(uint(each))
		kernel(p)
		if rest == 0 {
			return
		}
		p.B = OffsetPointer(p.B, done/columns*p.BPanel)
		p.C = OffsetPointer(p.C, 4*done)
		p.At = p.At + 4*done
		width = rest
	}
}
