package extract

import (
	"context"
	"encoding/json"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
)

func TestExtract_ReproducesAHistoryByTheRuleThatJoinedIt(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	l := &attemptLog{t: t, blobs: b.env.Blobs}
	l.add("ann", "late", "s1", true)
	l.waits[0].Time = 1_767_312_000_000_000 // 2 January 2026
	b.env.Attempts = l.seal
	b.env.Commit = func(_ context.Context, plan string) (string, bool, error) { return plan, false, nil }
	s := wire.ExtractSettings{ImportSettings: importSettings(), Source: jobfile.SourceSpec{Kind: settings.Attempts}}
	export := b.put("user,problem,skill,correct,time\nann,p1,s1,1,2026-01-01T09:00:00Z\nann,p2,s1,0,2026-01-03T09:00:00Z\n")
	extract := func(code int, recorded string) (wire.TaskResult, extractResult) {
		t.Helper()
		r, err := b.runAs(code, stagekind.Extract, s, map[string]string{"events": export, "recorded": recorded})
		if err != nil {
			t.Fatal(err)
		}
		var result map[string]extractResult
		if err := json.Unmarshal(r.Result, &result); err != nil {
			t.Fatal(err)
		}
		return r, result["dataset"]
	}
	for code, events := range map[int]int64{checkedRules: 2, joinRules: 3} {
		original, got := extract(code, "")
		if got.Events != events {
			t.Errorf("stage version %d: got %d events, want %d", code, got.Events, events)
		}
		if _, again := extract(joinRules, original.Outputs["extraction"]); again.ID != got.ID {
			t.Errorf("stage version %d: reproduced dataset %s with %d events, want %s", code, again.ID, again.Events, got.ID)
		}
	}
}
