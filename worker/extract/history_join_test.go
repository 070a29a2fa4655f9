package extract

import (
	"context"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/dataplane/lake"
)

// historyExport is the export that the stored pipelines have joined with ann's attempt of 2 January 2026.
const historyExport = "user,problem,skill,correct,time\nann,p1,s1,1,2026-01-01T09:00:00Z\nann,p2,s1,0,2026-01-03T09:00:00Z\n"

func TestExtract_ReproducesAHistoryByTheRuleThatJoinedIt(t *testing.T) {
	t.Parallel()
	for name, events := range map[string]int64{"history-level-22": 2, "history-level-23": 3} {
		b := newStageRunner(t)
		b.env.Attempts = (&attemptLog{t: t, blobs: b.env.Blobs}).seal
		b.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
		original := b.loadRuns(name)
		inputs := map[string]string{"events": b.put(historyExport), "recorded": original.Outputs["extraction"]}
		r, err := b.run(stagekind.Extract, original.Settings, inputs)
		b.mustSucceed(err)
		if got, want := r.Outputs["dataset"], original.Outputs["dataset"]; got != want {
			t.Errorf("%s: reproduced dataset = %s, want %s", name, got, want)
		}
		m, err := lake.ReadManifest(t.Context(), b.env.Blobs, r.Outputs["dataset"])
		b.mustSucceed(err)
		if m.Events != events {
			t.Errorf("%s: events = %d, want %d", name, m.Events, events)
		}
	}
}
