package alert_test

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestRegisterOnly_NeitherRaisesNorEndsAlerts(t *testing.T) {
	t.Parallel()
	for rule, c := range map[string]struct {
		cause  wire.Cause
		reason string
	}{
		"job-failed": {cause: wire.CauseFatal, reason: "broken"},
		"data-gate":  {cause: wire.CauseGate, reason: "the dataset did not pass: completeness 0.5 is below 0.95"},
		"drift":      {cause: wire.CauseGate, reason: "the dataset did not pass: drift.rate: x is above y: why"},
	} {
		for _, role := range []wire.RunRole{wire.RegularRun, wire.Experiment} {
			t.Run(rule+"/"+string(role), func(t *testing.T) {
				w := newWorld(t)
				w.node("w1")
				w.run(wire.Job{ID: "a-1", Name: "a", Role: role, RegisterOnly: true}, stagekind.Validate, c.cause, c.reason)
				w.look()
				w.expect()

				w.run(wire.Job{ID: "a-2", Name: "a", Role: role}, stagekind.Validate, c.cause, c.reason)
				w.run(wire.Job{ID: "a-3", Name: "a", Role: role, RegisterOnly: true}, stagekind.Validate, wire.CauseNone, "")
				w.look()
				w.expect(rule + " map[job:a run:a-2] 1")
			})
		}
	}
}
