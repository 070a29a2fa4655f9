package leader

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// newState returns an empty state at the newest feature level.
func newState(t *testing.T) *state.Store {
	t.Helper()
	s := state.New()
	env, err := state.Envelope(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel}, "test", "")
	if err == nil {
		err = s.Apply(1, env).Err()
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// openJobs submits jobs of a kind.
func openJobs(t *testing.T, s *state.Store, kind string, count int) {
	t.Helper()
	for range count {
		index := s.Read().Index() + 1
		stages := []wire.Stage{{Name: "work", Kind: stagekind.Train, Run: jobfile.Batch, Tasks: 1}}
		env, err := state.Envelope(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: fmt.Sprint("j", index), Kind: kind}, Stages: stages}, "test", "")
		if err == nil {
			err = s.Apply(index, env).Err()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestRest_NeedsManyReplicasAndNothingElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newState(t)
		begin := func() rest { return newRest(s.Read(), s.Changed()) }
		expect := func(when string, r rest, want bool) {
			t.Helper()
			if got := r.continues(s.Changed()); got != want {
				t.Errorf("%s: resting is %t, want %t", when, got, want)
			}
		}
		openJobs(t, s, "serve", 3)
		expect("with few versions", begin(), false)

		openJobs(t, s, "serve", 200)
		r := begin()
		<-time.After(tick)
		expect("with many versions", r, true)
		<-time.After(maxRest)
		expect("after the longest rest", r, false)

		r = begin()
		openJobs(t, s, "pipeline", 1)
		expect("after a change", r, false)
		expect("while a pipeline runs", begin(), false)
	})
}
