package extract

import (
	"testing"

	"cohort/coordinator/stagekind"
)

func TestWarnOfConstantTime_AdvisesRowNumbers(t *testing.T) {
	t.Parallel()
	const advice = "--time '$row'"
	constant := edited(week(1), func(r *record) { r.Time = termStart })
	p := newRevisedSeries(t, "lake", "")
	p.settings.Columns.ID = ""

	r, err := p.readFile(stagekind.Import, constant)
	p.mustSucceed(err)
	p.expectResult(r, advice, true)

	byRow := *p
	byRow.settings.Columns.Time = "$row"
	r, err = byRow.readFile(stagekind.Import, constant)
	p.mustSucceed(err)
	p.expectResult(r, "unused column", false)

	constant[0].Time++
	r, err = p.readFile(stagekind.Import, constant)
	p.mustSucceed(err)
	p.expectResult(r, advice, false)
}
