package chaos

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/sleep"
	"cohort/dataplane/support/tiertest"
)

// drawFaults returns a random schedule of coordinator faults that lasts about as long as length. No coordinator has two
// faults at once. No other fault overlaps a disk loss, because the remaining coordinators then hold the only copies. If
// small is set, the schedule may also fill c3's disk.
func drawFaults(seed uint64, length time.Duration, small bool) (all Schedule) {
	d := &drawer{rand.New(rand.NewPCG(seed, 0)), coordinators, map[string]time.Duration{}}
	kinds := []Kind{Kill, Kill, Kill, Pause, Pause, Pause, Deaf, Deaf, Mute, Mute, Lost}
	if small {
		kinds = append(kinds, Full, Full)
	}
	for at := firstEvent; at < length; at += d.between(0, 3*time.Second) {
		e := Event{At: at, Kind: kinds[d.IntN(len(kinds))], Nodes: []string{coordinatorID(d.IntN(coordinators))}, For: d.between(300*time.Millisecond, 6*time.Second)}
		switch e.Kind {
		case Full:
			e.Nodes[0] = "c3"
		case Lost:
			for _, end := range d.faultEnds {
				e.At = max(e.At, end)
			}
			for k := range coordinators {
				d.faultEnds[coordinatorID(k)] = e.At + e.For
			}
			all, at = append(all, e), e.At+e.For
			continue
		default:
		}
		if d.reserveNode(e) {
			all = append(all, e)
		}
	}
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return all
}

// play executes a schedule. The time that an event takes to apply delays all later events.
func (q *quorum) play(s Schedule) {
	q.t.Helper()
	begin := time.Now()
	for _, next := range s.moments() {
		sleep.For(q.ctx, time.Until(begin.Add(next.at)))
		started := time.Now()
		q.act(next.Event, next.undo)
		begin = begin.Add(time.Since(started))
	}
}

// pauseLeader pauses the leader for long enough to be replaced. That provokes stale reads, and a short schedule may lack it.
func (q *quorum) pauseLeader() {
	q.t.Helper()
	var leader string
	q.until("a leader", func(all []wire.Coordinator) bool {
		for _, c := range all {
			if c.Leader {
				leader = c.ID
			}
		}
		return leader != ""
	})
	q.play(Schedule{{Kind: Pause, Nodes: []string{leader}, For: 4 * time.Second}})
	q.until("three voters after the pause", voters(coordinators))
}

// register trains a small model and registers its version 1.
func (q *quorum) register() {
	q.t.Helper()
	s := &site{Cluster: q.Cluster, t: q.t, ctx: q.ctx, events: filepath.Join(q.Dir, "few.csv")}
	s.simulateFew(5, 60)
	s.train(1, gatesOpen, "correct")
}

// train submits the golden job (see jobText) and returns its ID.
func (q *quorum) train(m Model) string {
	q.t.Helper()
	events, file := filepath.Join(q.Dir, "events.csv"), filepath.Join(q.Dir, "job.yaml")
	q.must(writeEvents(events))
	q.must(os.WriteFile(file, fmt.Appendf(nil, jobText, events, m.spec), 0o600))
	id, err := q.Submit(q.ctx, file)
	q.must(err)
	return id
}

// TestCoordinators_SurviveRandomFaults injects random coordinator faults while clients and a training job run. It runs
// COHORT_SCHEDULES schedules with consecutive seeds from COHORT_SEED, or by default one or two short schedules.
func TestCoordinators_SurviveRandomFaults(t *testing.T) {
	t.Parallel()
	joinGroup(t, "chaos-coordinators")
	first := seedtest.Seed(t)
	n := number(t, "COHORT_SCHEDULES", 0)
	length := time.Minute
	if n == 0 {
		n = tiertest.Pick[uint64](1, 2)
		length = 12 * time.Second
	}
	path := binary(t)
	for seed := first; seed < first+n; seed++ {
		t.Run(fmt.Sprintf("COHORT_SEED=%d", seed), func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), length+4*time.Minute)
			defer cancel()
			q := newQuorum(ctx, t, path)
			q.register()
			m := Models()[0]
			job := q.train(m)
			u := startQuorumClients(q, seed)
			faults := drawFaults(seed, length, q.small != "")
			t.Log(faults)
			q.play(faults)
			q.until("three voters again", voters(coordinators))
			q.pauseLeader()
			u.check()
			if j, err := q.Await(ctx, job, func(Job) bool { return false }); err != nil || j.Hash != m.Golden {
				t.Errorf("the training ended %s (%s) with %q, want %q; %v", j.Status, j.Reason, j.Hash, m.Golden, err)
			}
		})
	}
}
