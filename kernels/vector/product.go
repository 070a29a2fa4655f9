package vector

import (
	"math/bits"
	"unsafe"

	"cohort/kernels"
)

// ProductArgs are the arguments of Product. Strides are in bytes.
//
// C[r][n] is the chain over k, ascending, of fma(A[r][k], B[k][n], acc). It starts from the row at Start[r] + At or, if Start
// is nil, from +0. B lies in panels, [K][columns of a tile]; the last one may be half as wide. K and Rows are at least 1.
type ProductArgs struct {
	A      *float32
	ARow   int
	B      *float32
	BPanel int // from a panel to the next
	C      *float32
	CRow   int
	K      int
	Start  *unsafe.Pointer
	At     int
	Add    int // if not 0, the chains are added to C
	Ahead      // Product leaves in it what it has not fetched
	rounds int // tiles that a kernel computes

	Rows, Columns int
}

// Ahead is memory that will be needed soon. A product fetches it bit by bit between its FMAs, where that costs next to
// nothing; prefetches in a row wait for each other as loads do.
type Ahead struct {
	at      uintptr // only prefetches use it, which take any address
	fetches int     // of two cache lines each
}

// AheadOf returns the memory of v.
func AheadOf(v []float32) Ahead {
	return Ahead{uintptr(unsafe.Pointer(unsafe.SliceData(v))), (len(v) + 31) / 32}
}

func (portable) Product(p *ProductArgs) { portableProduct(p, kernels.FMA) }

// portableProduct computes a product whose chains go on by link.
func portableProduct(p *ProductArgs, link func(x, y, chain float32) float32) {
	for at := 0; at < p.Columns; at += portableColumns {
		width, b := min(portableColumns, p.Columns-at), OffsetPointer(p.B, at/portableColumns*p.BPanel)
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

// productKernels are the functions of a path for tiles of so many rows, less one: for half a panel, for one, and for two.
// The last is nil for high tiles.
type productKernels [][3]func(p *ProductArgs)

// cachedWeights is how many bytes of B are multiplied by all rows before the next ones are: they stay in the first-level cache
// meanwhile.
const cachedWeights = 16 << 10

// run computes a product with panels of so many columns.
func (k productKernels) run(p *ProductArgs, columns int) {
	if p.Rows <= len(k) {
		k.runRows(p, p.Rows, p.Columns, columns)
		return
	}
	// Tiles have about equal height, since low ones cost more than their share.
	tiles := (p.Rows + len(k) - 1) / len(k)
	low, high := p.Rows/tiles, p.Rows%tiles
	panels := max(1, cachedWeights/(4*p.K*columns))
	a, b, c, start, at := p.A, p.B, p.C, p.Start, p.At
	for panel := 0; panel*columns < p.Columns; panel += panels {
		left := panel * columns
		for tile, row := 0, 0; tile < tiles; tile++ {
			p.A, p.B, p.C = OffsetPointer(a, row*p.ARow), OffsetPointer(b, panel*p.BPanel), OffsetPointer(c, row*p.CRow+4*left)
			if start != nil {
				p.Start, p.At = OffsetPointer(start, row*pointerSize), at+4*left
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
		kernel, each := k[height-1][size], columns<<size/2
		if kernel == nil || width < each {
			continue
		}
		rest := width & (each - 1) // columns is a power of two
		done := width - rest
		p.rounds = done >> bits.TrailingZeros(uint(each))
		if kernel(p); rest == 0 {
			return
		}
		p.B, p.C, p.At = OffsetPointer(p.B, done/columns*p.BPanel), OffsetPointer(p.C, 4*done), p.At+4*done
		width = rest
	}
}
