package chaos

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/bench"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/sleep"
)

// attemptsASecond is the rate at which students answer while coordinators are restarted.
const attemptsASecond = 20

// TestRollingRestart_LosesNoAttempt does a rolling restart of three coordinators, followers first, while students send
// attempts. COHORT_RESTARTS sets the number of rounds, and COHORT_ENTRIES the initial length of the Raft log.
// COHORT_RELEASE selects the commit to build, so that two releases can be compared.
func TestRollingRestart_LosesNoAttempt(t *testing.T) {
	t.Parallel()
	joinGroup(t, "restarts")
	s := newTrio(t)
	s.ctx = t.Context() // drop the default timeout, which many restarts could exceed
	if commit := os.Getenv("COHORT_RELEASE"); commit != "" {
		path, err := BuildRelease(s.ctx, commit)
		s.must(err)
		s.Binary = path
	}
	s.must(s.Start("c1", "c2", "c3"))
	s.until("three voters", voters(3))
	before := fmt.Sprint("c", s.leader())
	if os.Getenv("COHORT_RELEASE") == "" {
		got, err := s.Command(s.ctx, "operator", "leader", "transfer")
		if after := fmt.Sprintf("c%d leads\n", s.leader()); err != nil || got != after || strings.HasPrefix(after, before) {
			t.Errorf("%s led, then the command says %q, and %q: %v", before, got, after, err)
		}
	}
	sent := s.lengthenLog(number(t, "COHORT_ENTRIES", 1000))
	var waits []time.Duration
	for round := range int(number(t, "COHORT_RESTARTS", 1)) {
		traffic := bench.StartTraffic(s.ctx, attemptsASecond, 0, func(ctx context.Context, k int) error {
			return s.answer(ctx, fmt.Sprintf("round%d-%d", round, k), k)
		})
		sleep.For(s.ctx, time.Second)
		start := time.Now()
		leader := fmt.Sprint("c", s.leader())
		order := slices.DeleteFunc([]string{"c1", "c2", "c3"}, func(id string) bool { return id == leader })
		for _, id := range append(order, leader) {
			s.restart(id)
		}
		took := time.Since(start)
		sleep.For(s.ctx, time.Second)
		flow := traffic.Stop()
		if flow.Failed > 0 {
			t.Errorf("%d attempts failed: %v", flow.Failed, flow.Faults)
		}
		sent += uint64(flow.Requests)
		waits = append(waits, time.Duration(flow.Max))
		t.Logf("restarted within %v: %s", took.Round(time.Millisecond), flow)
	}
	log, err := s.api.AttemptLog(s.ctx)
	if err != nil || log.Last != sent {
		t.Errorf("%d attempts are in the log, %d were acknowledged: %v", log.Last, sent, err)
	}
	slices.Sort(waits)
	t.Logf("longest wait of each rolling restart: median %v, longest %v", quantile(waits, 0.5), waits[len(waits)-1])
}

// restart restarts a coordinator gracefully and waits until it is ready.
func (s *trio) restart(id string) {
	s.t.Helper()
	s.must(s.Terminate(id))
	s.must(s.Start(id))
	k, err := strconv.Atoi(id[1:])
	s.must(err)
	web := &http.Client{Timeout: 5 * time.Second}
	poll.Every(10*time.Millisecond).Until(s.t, id+" is ready", func() bool {
		if !s.Runs(id) {
			s.t.Fatalf("%s has exited", id)
		}
		r, err := web.Get("http://" + s.addrs[k-1] + "/ready")
		if err != nil {
			return false
		}
		_ = r.Body.Close() // only the status is needed
		return r.StatusCode == http.StatusOK
	})
}

// answer sends the kth attempt. k determines its student, skill and correctness.
func (s *trio) answer(ctx context.Context, id string, k int) error {
	_, err := s.api.SendAttempts(ctx, "", fmt.Sprint("student-", k%997), []wire.Attempt{{ID: id, Skill: fmt.Sprint(k % 31), Correct: k%3 > 0}})
	return err
}

// lengthenLog sends attempts until the Raft log has the given number of entries. It returns the number of attempts
// sent.
func (s *trio) lengthenLog(entries uint64) uint64 {
	s.t.Helper()
	var sent atomic.Uint64
	ctx, stop := context.WithCancel(s.ctx)
	defer stop()
	var senders errgroup.Group
	for range 4 {
		senders.Go(func() error {
			for ctx.Err() == nil {
				k := sent.Add(1)
				if err := s.answer(s.ctx, fmt.Sprint("before-", k), int(k)); err != nil {
					return err
				}
			}
			return nil
		})
	}
	s.must(poll.Every(pollInterval).Wait(s.ctx, func() bool {
		got, err := s.api.Status(s.ctx)
		s.must(err)
		return got.Index >= entries
	}))
	stop()
	s.must(senders.Wait())
	return sent.Load()
}
