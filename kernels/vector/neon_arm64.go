package vector

import "cohort/kernels"

// hasNEON returns true, because every arm64 CPU that Go supports has NEON.
func hasNEON() bool { return true }

// neon runs the generated 4-lane kernels. The portable path handles the remainder of a row.
type neon struct{ portable }

func (neon) Tile() (rows, columns int) { return len(neonProducts), 16 }
func (neon) Product(p *ProductArgs)    { neonProducts.run(p, 16) }
func (o neon) outer(p *outerArgs) bool { return neonOuters.run(o, p) }
func (neon) pairOps() pairOps          { return nil }

func (neon) packTiles(p *packTilesArgs)       { neonPackTiles(p) }
func (neon) packPanel(p *packPanelArgs)       { neonPackPanel(p) }
func (neon) Forward(p *ForwardArgs)           { neonForward(p) }
func (neon) Backward(p *BackwardArgs)         { neonBackward(p) }
func (neon) Scale(p *ScaleArgs)               { neonScale(p) }
func (neon) Add(p *AddArgs)                   { neonAdd(p) }
func (neon) Positive(p *PositiveArgs)         { neonPositive(p) }
func (neon) Score(p *ScoreArgs)               { neonScore(p) }
func (neon) SumRows(p *SumRowsArgs)           { neonSumRows(p) }
func (neon) DropRows(p *DropRowsArgs)         { neonDropRows(p) }
func (neon) AddRows(p *DropRowsArgs)          { neonAddRows(p) }
func (neon) PositiveRows(p *PositiveRowsArgs) { neonPositiveRows(p) }
func (neon) DotRows(p *DotRowsArgs)           { neonDotRows(p) }
func (neon) AdamRows(p *AdamRowsArgs)         { neonAdamRows(p) }
func (neon) KeepRows(p *KeepRowsArgs)         { neonKeepRows(p) }
func (neon) addSumRows(p *AddSumRowsArgs)     { neonAddSumRows(p) }
func (neon) activate(p *activateArgs)         { neonActivate(p) }

func (neon) Keep(p *KeepArgs) {
	p.N *= KeepUnits / GroupUnits
	neonKeep(p)
}

func (neon) SparseProduct(p *SparseProductArgs) {
	if p.Groups == 3 {
		neonSparseProduct3(p)
		return
	}
	neonSparseProduct4(p)
}

func (o neon) Transpose(dst []float32, dstRow int, src []float32, srcRow, rows, columns int) {
	whole := columns &^ 3
	r := 0
	for ; whole > 0 && r+4 <= rows; r += 4 {
		_ = dst[(whole-1)*dstRow+r+3]
		_ = src[(r+3)*srcRow+whole-1]
		neonTranspose(&transposeArgs{&dst[r], 4 * dstRow, &src[r*srcRow], 4 * srcRow, whole / 4})
	}
	if r < rows {
		o.portable.Transpose(dst[r:], dstRow, src[r*srcRow:], srcRow, rows-r, whole)
	}
	if whole < columns {
		o.portable.Transpose(dst[whole*dstRow:], dstRow, src[whole:], srcRow, rows, columns-whole)
	}
}

func (o neon) FixRows(p *FixRowsArgs) bool {
	if FloatSums {
		return fixRowByRow(o, p)
	}
	neonFixRows(p)
	return allFit(&p.worst)
}

func (o neon) Fixed(dst []int64, src []float32) bool {
	whole := len(src) &^ 3
	var p fixedArgs
	if whole > 0 {
		p = fixedArgs{dst: &dst[:whole][0], src: &src[0], n: whole / 4}
		neonFixed(&p)
	}
	return o.portable.Fixed(dst[whole:], src[whole:]) && fitsFixedPoint(p.worst)
}

func (o neon) Mean(dst []float32, src []int64, scale float64) bool {
	whole := len(src) &^ 3
	var p meanArgs
	if whole > 0 {
		p = meanArgs{dst: &dst[:whole][0], src: &src[0], n: whole / 4, scale: scale}
		neonMean(&p)
	}
	return o.portable.Mean(dst[whole:], src[whole:], scale) && p.union < uint64(kernels.SumLimit)
}

func (o neon) AddSums(dst, src []int64) {
	whole := len(src) &^ 7
	if whole > 0 {
		neonAddSums(&addSumsArgs{&dst[:whole][0], &src[0], whole / 8})
	}
	o.portable.AddSums(dst[whole:], src[whole:])
}

// Dot uses the kernel if the length is a multiple of 8, as it is for the engine's padded rows.
func (o neon) Dot(a, b []float32) float32 {
	if len(a) == 0 || len(a)%8 != 0 {
		return o.portable.Dot(a, b)
	}
	p := dotArgs{a: &a[0], b: &b[0], n: len(a) / 8}
	neonDot(&p)
	return p.out
}

func (o neon) Adam(theta, m, v, grad []float32, s *AdamScalars) {
	whole := len(grad) &^ 3
	if whole > 0 {
		neonAdam(&adamArgs{theta: &theta[0], m: &m[0], v: &v[0], grad: &grad[0], n: whole / 4, s: *s})
	}
	o.portable.Adam(theta[whole:], m[whole:], v[whole:], grad[whole:], s)
}

func (o neon) round(dst, src []float32) {
	whole := len(src) &^ 3
	if whole > 0 {
		neonRound(&roundArgs{&dst[:whole][0], &src[0], whole / 4})
	}
	o.portable.round(dst[whole:], src[whole:])
}

func (neon) Burn(rounds int) (flop int) {
	neonBurn(&burnArgs{rounds})
	return rounds * 24 * 4 * 2
}
