package vector

func (avx2) Tile() (rows, columns int)   { return len(avx2Products), 16 }
func (avx512) Tile() (rows, columns int) { return len(avx512Products), 32 }

func (avx2) Product(p *ProductArgs)   { avx2Products.run(p, 16) }
func (avx512) Product(p *ProductArgs) { avx512Products.run(p, 32) }

func (avx2) SparseProduct(p *SparseProductArgs) {
	if p.Groups == 3 {
		avx2SparseProduct3(p)
		return
	}
	avx2SparseProduct4(p)
}

func (avx512) SparseProduct(p *SparseProductArgs) {
	if p.Groups == 3 {
		avx512SparseProduct3(p)
		return
	}
	avx512SparseProduct4(p)
}

func (o avx2) outer(p *outerArgs) bool   { return avx2Outers.run(o, p) }
func (o avx512) outer(p *outerArgs) bool { return avx512Outers.run(o, p) }

func (avx2) packTiles(p *packTilesArgs)   { avx2PackTiles(p) }
func (avx512) packTiles(p *packTilesArgs) { avx512PackTiles(p) }
func (avx2) packPanel(p *packPanelArgs)   { avx2PackPanel(p) }
func (avx512) packPanel(p *packPanelArgs) { avx512PackPanel(p) }

func (o avx2) Transpose(dst []float32, dstRow int, src []float32, srcRow, rows, columns int) {
	whole := columns &^ 7
	r := 0
	for ; whole > 0 && r+4 <= rows; r += 4 {
		_ = dst[(whole-1)*dstRow+r+3]
		_ = src[(r+3)*srcRow+whole-1]
		avx2Transpose(&transposeArgs{&dst[r], 4 * dstRow, &src[r*srcRow], 4 * srcRow, whole / 8})
	}
	if r < rows {
		o.portable.Transpose(dst[r:], dstRow, src[r*srcRow:], srcRow, rows-r, whole)
	}
	if whole < columns {
		o.portable.Transpose(dst[whole*dstRow:], dstRow, src[whole:], srcRow, rows, columns-whole)
	}
}

func (o avx2) AddSums(dst, src []int64) {
	whole := len(src) &^ 7
	if whole > 0 {
		avx2AddSums(&addSumsArgs{&dst[:whole][0], &src[0], whole / 8})
	}
	o.portable.AddSums(dst[whole:], src[whole:])
}
