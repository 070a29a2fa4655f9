package vector

import "unsafe"

// packSlack is the number of padding floats after each tile of a packed left factor. packTiles may overwrite them.
const packSlack = 16

// packTilesArgs are the arguments of packTiles, which copies n rows in reverse order and cuts each row into pieces, one
// per tile. A full piece is as long as a tile is high. Within a tile, the pieces are consecutive in dst.
//
// The field whole is the number of pieces before a row's last piece. mask selects the lanes of those pieces, and
// restMask selects the lanes of the last piece. The field tile is the distance between tiles in bytes.
type packTilesArgs struct {
	rows           *unsafe.Pointer
	n              int
	dst            *float32
	tile, whole    int
	mask, restMask *int32
}

// packPanelArgs are the arguments of packPanel, which copies one panel's columns from n rows, in reverse row order. at
// is the byte offset of the panel within a row.
type packPanelArgs struct {
	rows  *unsafe.Pointer
	n, at int
	dst   *float32
}

// laneMasks[16−n:] is the mask of the first n lanes.
var laneMasks = [32]int32{-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1} //nolint:gochecknoglobals // constant

// firstLanes returns a mask of the first n lanes of a register.
func firstLanes(n int) *int32 { return &laneMasks[16-n] }

func (o portable) packTiles(p *packTilesArgs) {
	height, _ := o.Tile()
	for k, row := range unsafe.Slice(p.rows, p.n) {
		for n := range (p.whole + 1) * height {
			if n < p.whole*height || *OffsetPointer(p.restMask, 4*(n%height)) != 0 {
				*OffsetPointer(p.dst, n/height*p.tile+4*((p.n-1-k)*height+n%height)) = *(*float32)(unsafe.Add(row, 4*n))
			}
		}
	}
}

func (portable) packPanel(p *packPanelArgs) {
	dst := unsafe.Slice(p.dst, p.n*portableColumns)
	for k, row := range unsafe.Slice(p.rows, p.n) {
		copy(dst[(p.n-1-k)*portableColumns:], unsafe.Slice((*float32)(unsafe.Add(row, p.at)), portableColumns))
	}
}

// transposeArgs are the arguments of the kernel that sets dst[n][r] = src[r][n] for four rows and n groups of 8
// columns (4 with NEON). Strides are in bytes.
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

// addSumsArgs are the arguments of the kernel that adds src to dst, for n groups of 8 entries.
type addSumsArgs struct {
	dst, src *int64
	n        int
}

func (portable) AddSums(dst, src []int64) {
	for k, v := range src {
		dst[k] += v
	}
}
