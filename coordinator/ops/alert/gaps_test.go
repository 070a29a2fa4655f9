package alert_test

import (
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestJobFailed_GivesCauseAndCommandOfGap(t *testing.T) {
	t.Parallel()
	for kind, c := range map[stagekind.Kind]struct{ reason, cause string }{
		stagekind.Validate: {"kafka: 30 records expired unread. " + wire.AdviceAfterGap, "30 records expired unread"},
		stagekind.Extract:  {"the row of maria is gone. " + wire.AdviceAfterChangedSource, "a topic was recreated"},
	} {
		w := newWorld(t)
		w.node("w1")
		w.runStage(wire.Job{ID: "a-1", Name: "a"}, wire.Stage{Name: string(kind), Kind: kind}, wire.CauseFatal, c.reason)
		w.look()
		w.expect("job-failed map[job:a run:a-1] 1")
		text := w.s.Read().OpenAlerts(nil)[0].Text
		for part, want := range map[string]bool{c.cause: true, "--set source.accept_gap=true": true, "job retry": false, "maria": false} {
			if got := strings.Contains(text, part); got != want {
				t.Errorf("alert %q contains %q: got %t, want %t", text, part, got, want)
			}
		}
	}
}
