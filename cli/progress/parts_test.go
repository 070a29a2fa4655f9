package progress

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// searching returns a job with a study of 100 trials, of which the given numbers are done, failed and running.
func searching(status wire.Status, done, failed, running int) wire.JobView {
	best := 0.75124
	s := stageOf("tune", status)
	s.Kind, s.Settings, s.Started, s.Ended = stagekind.Tune, json.RawMessage(`{"tune":{"trials":100}}`), 1000, 64000
	s.Parts = map[wire.Status]int{wire.Done: done, wire.Failed: failed, wire.Running: running}
	if done > 0 {
		s.Best = &best
	}
	return view(s)
}

func TestPartsLine_DoesNotCountStoppedTrials(t *testing.T) {
	t.Parallel()
	s := searching(wire.Stopped, 0, 1, 0).Stages[0]
	s.Parts[wire.Stopped] = 9
	if got, want := PartsLine(s), "1/100 trials, 1 failed"; got != want {
		t.Errorf("line = %q, want %q", got, want)
	}
}

func TestPlain_PrintsThrottledSummaryOfStudy(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	p := NewPlain(&b)
	p.Show(searching(wire.Pending, 0, 0, 0))
	p.Show(searching(wire.Running, 0, 0, 2))
	p.lastPrinted["tune"] = time.Now().Add(time.Hour) // keeps the throttle active even on a slow machine
	for n := range 90 {
		p.Show(searching(wire.Running, n, 1, 2)) // too soon for another line
	}
	p.lastPrinted["tune"] = time.Now().Add(-countEvery)
	p.Show(searching(wire.Running, 95, 2, 2))
	p.Show(searching(wire.Done, 98, 2, 0))
	p.Show(searching(wire.Done, 98, 2, 0))
	want := `tune 0/100 trials, 2 running
tune 97/100 trials, 2 running, 2 failed, best 0.7512
tune done in 1m03s, 100/100 trials, 2 failed, best 0.7512
`
	if d := cmp.Diff(want, b.String()); d != "" {
		t.Error(d)
	}
}

func TestBars_ShowStudyAsSingleBar(t *testing.T) {
	t.Parallel()
	var s screen
	b := NewBars(&s, false)
	b.Show(searching(wire.Running, 40, 2, 3))
	want := "42/100 trials, 3 running, 2 failed, best 0.7512"
	poll.UntilNoError(t, want, func() error {
		if text := s.String(); !strings.Contains(text, want) {
			return fmt.Errorf("the screen shows %s", text)
		}
		return nil
	})
	b.End()
	if got := partsDone(searching(wire.Running, 40, 2, 3).Stages[0]); got != 0.42 {
		t.Errorf("%g of the bar is full", got)
	}
}

func TestPartsLine_CountsFolds(t *testing.T) {
	t.Parallel()
	s := stageOf("cross-validate", wire.Running)
	s.Kind, s.Settings, s.Parts = stagekind.Cross, json.RawMessage(`{"folds":5}`), map[wire.Status]int{wire.Done: 3, wire.Running: 1, wire.Pending: 1}
	if got := PartsLine(s); got != "3/5 folds, 1 running" {
		t.Error(got)
	}
	if got := PartsLine(stageOf("train", wire.Running)); got != "" {
		t.Error(got)
	}
}
