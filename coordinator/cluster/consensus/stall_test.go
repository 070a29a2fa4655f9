package consensus

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func TestStallReason_NeedsACauseOrALongWait(t *testing.T) {
	t.Parallel()
	timings := DefaultTimings()
	late := timings.Stall() + time.Second
	both := []string{"c2", "c3"}
	for _, tc := range []struct {
		name  string
		facts commitFacts
		want  string // part of the reason; empty if there is none
	}{
		{name: "brief wait", facts: commitFacts{waited: time.Second, voters: 3, behind: both, diskFault: syscall.EIO}},
		{name: "slow commit", facts: commitFacts{waited: timings.Stuck(), voters: 3}},
		{name: "slow commit with one follower behind", facts: commitFacts{waited: late, voters: 3, behind: both[:1]}},
		{name: "both followers behind", facts: commitFacts{waited: late, voters: 3, behind: both}, want: "c2, c3"},
		{name: "half of four behind", facts: commitFacts{waited: late, voters: 4, behind: both}, want: "c2, c3"},
		{name: "own disk", facts: commitFacts{waited: late, voters: 1, diskFault: syscall.EIO}, want: "own disk"},
		{name: "unknown cause", facts: commitFacts{waited: timings.Stuck() + time.Second, voters: 1}, want: "no log entry"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			err := tc.facts.stallReason(timings)
			isStalled := errors.Is(err, ErrStalled)
			if want := tc.want != ""; isStalled != want {
				t.Fatalf("reason = %v, want a stall: %t", err, want)
			}
			if isStalled && !strings.Contains(err.Error(), tc.want) {
				t.Errorf("reason = %q, want it to contain %q", err, tc.want)
			}
		})
	}
}

func TestPropose_IsRefusedWhileFollowersStoreNothing(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		leader := g.nodes["c1"]
		raiseLevel := func(to int) error {
			env, err := state.Envelope(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: to}, "test", "")
			if err != nil {
				t.Fatal(err)
			}
			_, err = leader.Propose(t.Context(), env)
			return err
		}
		g.losesEntries.Store(true)
		if err := raiseLevel(2); !errors.Is(err, ErrStalled) || !errors.Is(err, ErrUnknown) {
			t.Fatalf("the pending proposal returned %v, want ErrStalled and ErrUnknown", err)
		}
		if err := raiseLevel(3); !errors.Is(err, ErrStalled) || errors.Is(err, ErrUnknown) {
			t.Errorf("a new proposal returned %v, want only ErrStalled", err)
		}
		if err := leader.Barrier(t.Context()); !errors.Is(err, ErrStalled) {
			t.Errorf("Barrier() = %v, want ErrStalled", err)
		}
		if err := leader.VerifyLeader(t.Context()); err != nil {
			t.Errorf("VerifyLeader() = %v, want reads to continue", err)
		}
		if leader.Stats().Leader {
			t.Error("Stats().Leader = true, want false")
		}
		<-time.After(DefaultTimings().Stuck())
		if got, want := leader.StalledVoters(), []string{"c2", "c3"}; !slices.Equal(got, want) {
			t.Errorf("StalledVoters() = %v, want %v", got, want)
		}

		g.losesEntries.Store(false)
		poll.Until(t, "the end of the stall", func() bool { return leader.Stall() == nil })
		if got := leader.state.Read().Level(); got != 2 {
			t.Errorf("level = %d, want 2 from the pending proposal alone", got)
		}
		if err := raiseLevel(3); err != nil {
			t.Errorf("a proposal after the stall returned %v", err)
		}
	})
}
