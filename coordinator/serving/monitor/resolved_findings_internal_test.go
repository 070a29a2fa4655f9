package monitor

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestSettlesFinding_KeepsFindingResolvedUntilEvidenceChanges(t *testing.T) {
	t.Parallel()
	dismissed := &wire.ItemResolution{
		Verdict: wire.VerdictSound, Dismissed: &wire.DismissedFinding{Finding: wire.ItemSuspect, Correct: wire.Estimate{Value: 0.3, Low: 0.2, High: 0.4}},
	}
	excluded := &wire.ItemResolution{Verdict: wire.VerdictWrongKey, Until: "2025-06-01T10:00:00Z", Time: 100}
	report := func(finding string, correct float64, since string) *wire.ItemReport {
		return &wire.ItemReport{Finding: finding, Correct: wire.Estimate{Value: correct}, Since: since}
	}
	for name, c := range map[string]struct {
		resolution *wire.ItemResolution
		now        *wire.ItemReport
		runTime    int64
		want       bool
	}{
		"the same finding":       {dismissed, report(wire.ItemSuspect, 0.35, ""), 200, true},
		"a weaker finding":       {dismissed, report(wire.ItemFlat, 0.3, ""), 0, true},
		"a more urgent finding":  {dismissed, report(wire.ItemWrongKey, 0.3, ""), 0, false},
		"fewer correct answers":  {dismissed, report(wire.ItemSuspect, 0.1, ""), 0, false},
		"an earlier run":         {excluded, report(wire.ItemWrongKey, 0.1, "2025-06-01"), 50, true},
		"easier after the fix":   {excluded, report(wire.ItemEasier, 0.5, "2025-06-03"), 50, true},
		"the key broke again":    {excluded, report(wire.ItemWrongKey, 0.1, "2025-07-01"), 50, false},
		"a later run finds more": {excluded, report(wire.ItemWrongKey, 0.1, ""), 200, false},
	} {
		if got := settlesFinding(c.resolution, c.now, c.runTime); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
