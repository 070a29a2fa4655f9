package state_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestRetryJob_FreshRunDiscardsStoredAnswersOnce(t *testing.T) {
	for name, c := range map[string]struct {
		level                    int
		isCompleted, wantDiscard bool
	}{
		"Completed":       {featurelevel.ChangingTables, true, false},
		"Stopped":         {featurelevel.ChangingTables, false, true},
		"PreviousRelease": {featurelevel.ChangingTables - 1, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogAt(t, c.level)
			l.node("a", "s-a", 1)
			complete := func(task string) {
				token := l.place(false, on(task, "a"))
				l.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: token, Outputs: map[string]string{"extraction": "E"}})
			}
			s := sourced()
			s.Settings = json.RawMessage(`{"source":{"kind":"kafka"}}`)
			l.submit("first", s)
			complete("first/extract/0")
			s.Fresh = true
			s.Inputs = nil
			l.submit("fresh", s)
			if c.isCompleted {
				complete("fresh/extract/0")
			} else {
				l.must(wire.CmdStopJob, wire.StopJob{Job: "fresh"})
			}

			l.must(wire.CmdRetryJob, wire.RetryJob{Job: "fresh", From: "extract"})
			l.place(false, on("fresh/extract/0", "a"))
			if got := l.s.Read().Assignments(nil, "a", "s-a")[0].Stored.Discard; got != c.wantDiscard {
				t.Errorf("got Discard %t, want %t", got, c.wantDiscard)
			}
		})
	}
}
