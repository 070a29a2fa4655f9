package vector

import "unsafe"

// packSlack is how many floats pack may write beyond a piece.
const packSlack = 16

// packArgs are the arguments of pack, which copies n rows, from the last to the first, and cuts each into pieces, from the byte
// at on. A piece is width bytes, the lanes of mask; the last one has those of lastMask, and is filled with zeros. Rows and
// pieces get distances of their own in dst. What follows a piece there, up to a register, is overwritten.
type packArgs struct {
	rows             *unsafe.Pointer
	n, at            int
	dst              *float32
	dstRow, dstPiece int
	width, pieces    int
	mask, lastMask   *int32
}

// laneMasks has, from index 16 − n on, the mask of the first n lanes.
var laneMasks = [32]int32{-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1} //nolint:gochecknoglobals // constant

// firstLanes returns a mask of the first n lanes of a register.
func firstLanes(n int) *int32 { return &laneMasks[16-n] }

func (portable) pack(p *packArgs) {
	for k, row := range unsafe.Slice(p.rows, p.n) {
		for piece := range p.pieces {
			dst := unsafe.Slice(OffsetPointer(p.dst, (p.n-1-k)*p.dstRow+piece*p.dstPiece), p.width/4)
			for n := range dst {
				if dst[n] = 0; piece < p.pieces-1 || *OffsetPointer(p.lastMask, 4*n) != 0 {
					dst[n] = *(*float32)(unsafe.Add(row, p.at+piece*p.width+4*n))
				}
			}
		}
	}
}

// transposeArgs: dst[n][r] = src[r][n] for four rows r and n groups of 8 columns. Strides are in bytes.
type transposeArgs struct {
	dst    *float32
	dstRow int
	src    *float32
	srcRow int
	n      int
}

func (portable) Transpose(dst []float32, dstRow int, src []float32, srcRow, rows, columns int) {
	for r := range rows {
		for n, v := range src[r*srcRow:][:columns] {
			dst[n*dstRow+r] = v
		}
	}
}

// addSumsArgs: dst += src, for n groups of 8 entries.
type addSumsArgs struct {
	dst, src *int64
	n        int
}

func (portable) AddSums(dst, src []int64) {
	for k, v := range src {
		dst[k] += v
	}
}
