package rounds

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/worker/collective"
	"cohort/worker/task"
)

func roundOn(nodes ...string) (r wire.Round) {
	for _, node := range nodes {
		r.Members = append(r.Members, wire.Member{Node: node, Addr: node + ":1"})
	}
	return r
}

func TestLinkTargets_AreNeighboursAndWitnesses(t *testing.T) {
	pair := roundOn("a", "a", "b")
	pair.Witnesses = []wire.Witness{{Node: "w", Addr: "w:1"}}
	for name, c := range map[string]struct {
		round wire.Round
		want  map[string]string
	}{
		"one worker":   {roundOn("a", "a"), nil},
		"two workers":  {pair, map[string]string{"b": "b:1", "w": "w:1"}},
		"four workers": {roundOn("a", "d", "c", "b"), map[string]string{"b": "b:1", "d": "d:1"}},
	} {
		if d := cmp.Diff(c.want, linkTargets(c.round, "a")); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestLinkChecker_ReportsLinksWhileTheMemberWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reported atomic.Pointer[wire.Links]
		reported.Store(new(wire.Links))
		c := newLinkChecker(task.Env{ReportLinks: func(links wire.Links) { reported.Store(&links) }})
		var probesOfC atomic.Int64
		c.probe = func(_ context.Context, addr string) error {
			if addr == "c:1" && probesOfC.Add(1)%linkTries == 0 {
				return nil // one success is enough
			}
			return errors.New("cut")
		}
		c.beginRound(roundOn("a", "b", "c"), 0)
		stop := c.start(t.Context())
		defer stop()
		pass := func(computing time.Duration, want wire.Links) {
			t.Helper()
			for range 30 {
				c.computed.Add(computing.Nanoseconds())
				<-time.After(time.Second)
			}
			if d := cmp.Diff(want, *reported.Load()); d != "" {
				t.Errorf("computing for %v of each second: %s", computing, d)
			}
		}
		pass(time.Second, nil)
		pass(time.Millisecond, wire.Links{"b": false, "c": true})
		pass(time.Second, nil)
	})
}

func TestLinkChecker_WatchesThePeersThatFailACheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var watched []string
		c := newLinkChecker(task.Env{WatchPeer: func(node string) { watched = append(watched, node) }})
		c.probe = func(_ context.Context, addr string) error {
			if addr == "c:1" {
				return nil
			}
			return errors.New("cut")
		}
		c.beginRound(roundOn("a", "b", "c"), 0)
		c.check(t.Context())
		if diff := cmp.Diff([]string{"b"}, watched); diff != "" {
			t.Errorf("watched workers (-want +got):\n%s", diff)
		}
	})
}

func TestLinkChecker_RunsFullCheckBeforeJoiningOnlyIfProbesTimeOut(t *testing.T) {
	for failsAfter, want := range map[time.Duration]wire.Links{0: nil, collective.ProbeTime: {"b": false, "c": false}} {
		synctest.Test(t, func(t *testing.T) {
			var got wire.Links
			var reported time.Time
			c := newLinkChecker(task.Env{})
			c.report = func(links wire.Links) {
				got = links
				reported = time.Now()
			}
			var watched, watchedAtLastProbe atomic.Int64
			c.watch = func(string) { watched.Add(1) }
			c.probe = func(context.Context, string) error {
				watchedAtLastProbe.Store(watched.Load())
				<-time.After(failsAfter)
				return errors.New("no response")
			}
			c.checkBeforeJoining(t.Context(), roundOn("b", "c"), "a")
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("probes that fail after %v: %s", failsAfter, d)
			}
			if want != nil && watchedAtLastProbe.Load() == 0 {
				t.Error("the worker watches no peer during the check, want the members")
			}
			if time.Since(reported) == 0 {
				t.Error("the task joins before the leader can have received the report")
			}
		})
	}
}

func TestLinkChecker_JoinsDespiteOneUnreachableMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLinkChecker(task.Env{})
		c.report = func(links wire.Links) { t.Errorf("got a check with the result %v, want none", links) }
		c.probe = func(_ context.Context, addr string) error {
			if addr == "c:1" {
				return nil
			}
			<-time.After(collective.ProbeTime)
			return errors.New("no response")
		}
		c.checkBeforeJoining(t.Context(), roundOn("b", "c"), "a")
	})
}
