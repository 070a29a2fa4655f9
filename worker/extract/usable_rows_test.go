package extract

import (
	"slices"
	"testing"
	"time"

	"cohort/dataplane/settings"
)

func TestPipeline_StopsForDeadNightsUntilASoundOne(t *testing.T) {
	t.Parallel()
	night := func(n int64) []record { return slices.Concat(week(2*n), week(2*n+1)) }
	withoutSkills := func(r *record) { r.Skill = "" }
	for _, layout := range []string{"daily files", "overwritten file", "rolling file", "full export"} {
		t.Run(layout, func(t *testing.T) {
			t.Parallel()
			p := newRevisedSeries(t, "lake", "")
			if layout == "full export" {
				p.settings.Source.Lake.Mode = settings.LakeFull
			}
			var nights [][]record
			export := func(records []record) {
				nights = append(nights, records)
				switch layout {
				case "daily files":
					p.send(records)
				case "rolling file":
					p.overwrite(nights[max(len(nights)-3, 0):]...)
				default:
					p.overwrite(nights...)
				}
			}
			var history []record
			for n := range int64(6) {
				for class := range 8 { // enough rows to hide two dead nights from the gate nulls
					history = append(history, edited(night(n), func(r *record) { r.Student += string(rune('a' + class)) })...)
				}
			}
			export(history)
			p.mustSucceed(p.runPipeline())

			export(edited(night(6), withoutSkills))
			p.expectError(p.runPipeline(), "320 of 320 new rows are invalid or lack a skill")
			p.expectError(p.runPipeline(), "320 of 320 new rows")
			export(edited(night(7), withoutSkills))
			p.expectError(p.runPipeline(), "640 of 640 new rows")

			export(night(8))
			p.mustSucceed(p.runPipeline())
		})
	}
}

func TestPipeline_IgnoresUnusableRowsBeforeItsTimeRange(t *testing.T) {
	t.Parallel()
	from := time.Unix(termStart, 0).UTC().AddDate(0, 0, 5*7)
	for name, setRange := range map[string]func(*revisedSeries){
		"fixed":  func(p *revisedSeries) { p.settings.Source.From = from.Format(time.DateOnly) },
		"moving": func(p *revisedSeries) { p.windowStart = from.UnixMicro() },
	} {
		t.Run(name, func(t *testing.T) {
			p := newRevisedSeries(t, "lake", "")
			setRange(p)
			p.send(slices.Concat(edited(week(1), func(r *record) { r.Skill = "" }), week(5)))
			p.mustSucceed(p.runPipeline())
			p.send(edited(slices.Concat(week(2), week(3)), func(r *record) { r.Student = "" }))
			p.mustSucceed(p.runPipeline())
			p.send(edited(week(6), func(r *record) { r.Skill = "" }))
			p.expectError(p.runPipeline(), "column skill is empty in 160 of 320 rows")
		})
	}
}
