package vector

func (avx2) SumRows(p *SumRowsArgs)           { avx2SumRows(p) }
func (avx2) DropRows(p *DropRowsArgs)         { avx2DropRows(p) }
func (avx2) AddRows(p *DropRowsArgs)          { avx2AddRows(p) }
func (avx2) PositiveRows(p *PositiveRowsArgs) { avx2PositiveRows(p) }
func (avx2) DotRows(p *DotRowsArgs)           { avx2DotRows(p) }
func (avx2) AdamRows(p *AdamRowsArgs)         { avx2AdamRows(p) }
func (avx2) addSumRows(p *AddSumRowsArgs)     { avx2AddSumRows(p) }
func (avx2) KeepRows(p *KeepRowsArgs)         { p.prepare(); avx2KeepRows(p) }
func (avx2) Score(p *ScoreArgs)               { p.N /= 8; avx2Score(p) }

func (avx512) SumRows(p *SumRowsArgs)           { avx512SumRows(p) }
func (avx512) DropRows(p *DropRowsArgs)         { avx512DropRows(p) }
func (avx512) AddRows(p *DropRowsArgs)          { avx512AddRows(p) }
func (avx512) PositiveRows(p *PositiveRowsArgs) { avx512PositiveRows(p) }
func (avx512) KeepRows(p *KeepRowsArgs)         { p.prepare(); avx512KeepRows(p) }
func (avx512) Score(p *ScoreArgs)               { p.N /= 16; avx512Score(p) }

func (o avx2) FixRows(p *FixRowsArgs) bool {
	if FloatSums {
		return fixRowByRow(o, p)
	}
	avx2FixRows(p)
	return allFit(&p.worst)
}

func (o avx512) FixRows(p *FixRowsArgs) bool {
	if FloatSums {
		return fixRowByRow(o, p)
	}
	avx512FixRows(p)
	return allFit(&p.worst)
}
