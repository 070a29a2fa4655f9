package extract

import (
	"context"
	"slices"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
)

func TestPipeline_StopsForACutExportUntilASoundOne(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.settings.Source.Lake.Mode = settings.LakeFull
	p.overwrite(week(1), week(2), week(3))
	p.mustSucceed(p.runPipeline())
	p.overwrite(week(1), week(2))
	p.expectError(p.runPipeline(), "the full export may be unfinished: it has 320 rows instead of 480")
	p.expectError(p.runPipeline(), "may be unfinished")
	p.overwrite(week(1), week(2), week(3), week(4))
	p.mustSucceed(p.runPipeline())
}

func TestPipeline_StopsForAReloadUntilItsFileIsCorrected(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	history := slices.Concat(week(1), week(2), week(3))
	p.send(history)
	p.mustSucceed(p.runPipeline())
	p.send(edited(slices.Concat(history, week(4)), func(r *record) { r.ID += "b" }))
	p.expectError(p.runPipeline(), "460 of 620 added events are copies of accepted events")
	writeLakeFile(t, p.settings, 100_000+p.sent, recordsAsCSV(week(4)))
	p.mustSucceed(p.runPipeline())
	p.expectEvents(p.accepted, slices.Concat(history, week(4)))
}

func TestPipeline_KeepsStoppingForAReloadThatLaterNightsOutnumber(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	history := slices.Concat(week(1), week(2))
	p.send(history)
	p.mustSucceed(p.runPipeline())
	p.send(edited(history, func(r *record) { r.ID += "b" }))
	p.expectError(p.runPipeline(), "--set fresh=true")
	p.send(slices.Concat(week(3), week(4), week(5)))
	p.expectError(p.runPipeline(), "300 of 300 late events are copies")
}

func TestPipeline_TakesNoPendingErasureForACutExport(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	p.settings.Source.Lake.Mode = settings.LakeFull
	leaver := edited(slices.Concat(week(3), week(4)), func(r *record) { r.Student = "leaver" })
	p.overwrite(week(1), week(2), leaver)
	p.mustSucceed(p.runPipeline())
	masked := mask.New([]byte(mask.DefaultKey)).Mask("leaver")
	p.env.Forgotten = func(context.Context) (dataplane.Forgotten, error) { return erasedPseudonym(masked), nil }
	p.overwrite(week(1), week(2))
	p.mustSucceed(p.runPipeline())
}

func TestPipeline_AcceptsRetriesThatANewIDTellsApart(t *testing.T) {
	t.Parallel()
	p := newRevisedSeries(t, "lake", "")
	tries := slices.Concat(week(1), week(2), week(3))
	p.send(slices.Concat(tries, edited(tries, func(r *record) { r.Updated++ })))
	p.settings.Columns.Updated = "updated"
	p.mustSucceed(p.runPipeline())
	p.settings.Columns.ID = "id + updated"
	p.mustSucceed(p.runPipeline())
	m, err := lake.ReadManifest(t.Context(), p.env.Blobs, p.accepted.Outputs["dataset"])
	p.mustSucceed(err)
	if got, want := m.Events, int64(2*len(tries)); got != want {
		t.Errorf("events = %d, want %d", got, want)
	}
}
