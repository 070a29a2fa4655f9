package alert_test

import (
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestJobFailed_PointsToLogOfCommand(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	w.run(wire.Job{ID: "j-x", Name: "j"}, stagekind.Noop, wire.CauseFatal, "exec: sh: exit code 3: grace")
	w.look()
	w.expectText("exit code 3" + privacy.LogHint + `. Find the cause with "cohort job logs j-x"`)
}
