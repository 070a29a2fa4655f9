package extract

import (
	"slices"
	"testing"
)

func TestRename_FailsIfAnEditWouldLoseExpiredAnswers(t *testing.T) {
	t.Parallel()
	otherColumn := func(p *revisedSeries) { p.settings.Columns.Order = "time" }
	otherSource := func(p *revisedSeries) { p.settings.Source.Lake.URL = p.t.TempDir() }
	const undo = "would lose 160 earlier answers that the source no longer has. They belong to pipeline feeder"
	for name, c := range map[string]struct {
		edit       func(*revisedSeries)
		hasExpired bool
		wantError  string
	}{
		"other column":    {otherColumn, true, undo},
		"other filter":    {func(p *revisedSeries) { p.settings.Filter = dropIDs(0) }, true, undo},
		"other source":    {otherSource, true, "once under the name feeder with --set source.accept_gap=true"},
		"nothing expired": {edit: otherColumn},
		"fresh": {hasExpired: true, edit: func(p *revisedSeries) {
			otherColumn(p)
			p.stored.Discard = true
		}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newRevisedSeries(t, "lake", "")
			p.send(week(1))
			p.extract()
			want := slices.Concat(week(1), week(2))
			if c.hasExpired {
				p.expireLake()
				want = week(2)
			}
			p.stored.Pipeline = "feeder"
			p.settings.Name = "renamed"
			c.edit(p)
			p.send(week(2))
			r, err := p.tryExtract()
			if c.wantError != "" {
				p.expectError(err, c.wantError)
				return
			}
			p.mustSucceed(err)
			p.expectEvents(r, want)
		})
	}
}
