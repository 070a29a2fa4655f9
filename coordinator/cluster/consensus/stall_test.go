package consensus

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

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
		{name: "own disk during the hand-over", facts: commitFacts{waited: late, voters: 3, diskFault: syscall.EIO}},
		{name: "own disk", facts: commitFacts{waited: late + handOverTime, voters: 1, diskFault: syscall.EIO}, want: "own disk"},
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

func TestStall_LastsWhileFollowersStoreNothing(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		leader := g.nodes["c1"]
		g.losesEntries.Store(true)
		if err := leader.Barrier(leader.Committing()); !errors.Is(err, context.Canceled) {
			t.Fatalf("Barrier() = %v, want a cancellation by the stall", err)
		}
		if err := leader.Stall(); !errors.Is(err, ErrStalled) {
			t.Errorf("Stall() = %v, want ErrStalled", err)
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
		if err := leader.Barrier(leader.Committing()); err != nil {
			t.Errorf("Barrier() = %v after the stall, want nil", err)
		}
	})
}
