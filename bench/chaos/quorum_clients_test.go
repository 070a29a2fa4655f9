package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"cohort/bench/history"
	"cohort/coordinator/client"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/sleep"
)

// quorumClients runs clients that submit jobs, promote a model version, write and read that version's notes, and send
// attempts. It records their results.
type quorumClients struct {
	q       *quorum
	history *history.History
	stop    context.CancelFunc
	running sync.WaitGroup

	mu        sync.Mutex        // guards the fields below
	submitted map[string]string // IDs of the acknowledged jobs, by name
	refused   map[string]int    // counts of unexpected errors, by message
}

// readTimeout is the timeout of a read. It is short, so that clients keep sending new reads to a paused coordinator.
// When the coordinator resumes, it must not serve these reads from its stale state.
const readTimeout = time.Second

// The names under which the linearizability check tracks two read-write values.
const (
	notes = "notes of version 1"
	stage = "stage of version 1"
)

// startQuorumClients starts the clients. The cluster must already have version 1 of the served model.
func startQuorumClients(q *quorum, seed uint64) *quorumClients {
	ctx, cancel := context.WithCancel(q.ctx)
	u := &quorumClients{q: q, history: history.New(), stop: cancel, submitted: map[string]string{}, refused: map[string]int{}}
	u.setStage(q.api, wire.Development)
	clients := uint64(0)
	start := func(name string, pause time.Duration, addrs []string, do func(c *client.Client, k int)) {
		clients++
		r := rand.New(rand.NewPCG(seed, clients))
		u.running.Go(func() {
			c := client.New(addrs, client.Options{Actor: name, Patience: 15 * time.Second})
			defer c.Close()
			for k := 0; ctx.Err() == nil; k++ {
				do(c, k)
				sleep.For(ctx, pause/2+time.Duration(r.Int64N(int64(pause))))
			}
		})
	}
	start("submitter", time.Second, q.Addrs, func(c *client.Client, k int) { u.submit(c, fmt.Sprint("small-", k)) })
	start("promoter", 300*time.Millisecond, q.Addrs, func(c *client.Client, k int) {
		u.setStage(c, []wire.ModelStage{wire.Staging, wire.Development}[k%2])
	})
	for n := range 2 {
		editor, app := fmt.Sprint("editor-", n), fmt.Sprint("app-", n)
		start(editor, 200*time.Millisecond, q.Addrs, func(c *client.Client, k int) { u.setNotes(c, fmt.Sprint(editor, "-", k)) })
		start(app, 50*time.Millisecond, q.Addrs, func(c *client.Client, k int) { u.sendAttempt(c, fmt.Sprint("student-", k%3), fmt.Sprint(app, "-", k)) })
	}
	for n, addr := range q.Addrs { // each reader uses a single coordinator, without failover
		start(fmt.Sprint("reader-", n), 50*time.Millisecond, []string{addr}, func(c *client.Client, _ int) { u.read(c) })
	}
	return u
}

// note counts err if it is unexpected. Under coordinator faults, the only API error that a client may see is
// CodeNoLeader.
func (u *quorumClients) note(err error) {
	if e, ok := errors.AsType[*wire.Error](err); ok && e.Code != wire.CodeNoLeader {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.refused[e.Error()]++
	}
}

func (u *quorumClients) submit(c *client.Client, name string) {
	r, err := c.Submit(u.q.ctx, fmt.Sprintf("name: %s\nkind: graph\nstages: [{name: one, kind: noop}, {name: two, kind: noop, after: [one], tasks: 2}]\n", name))
	if u.note(err); err == nil {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.submitted[name] = r.ID
	}
}

func (u *quorumClients) setStage(c *client.Client, to wire.ModelStage) {
	u.note(u.history.Write(stage, string(to), func() error {
		_, err := c.Promote(u.q.ctx, wire.Promote{Model: served, Version: 1, Stage: to})
		return err
	}))
}

func (u *quorumClients) setNotes(c *client.Client, text string) {
	u.note(u.history.Write(notes, text, func() error {
		_, err := c.SetNotes(u.q.ctx, wire.SetModel{Model: served, Version: 1, Notes: &text})
		return err
	}))
}

func (u *quorumClients) sendAttempt(c *client.Client, student, id string) {
	u.note(u.history.Append(student, id, func() error {
		_, err := c.SendAttempts(u.q.ctx, "", student, []wire.Attempt{{ID: id, Skill: "1", Correct: true}})
		return err
	}))
}

func (u *quorumClients) read(c *client.Client) {
	ctx, cancel := context.WithTimeout(u.q.ctx, readTimeout)
	defer cancel()
	u.note(u.history.Read(func() (map[string]string, error) {
		v, err := c.Version(ctx, served, "1")
		return map[string]string{notes: v.Notes, stage: string(v.Stage)}, err
	}))
}

// check stops the clients and checks the cluster's state against their recorded results.
func (u *quorumClients) check() {
	t := u.q.t
	t.Helper()
	poll.Until(t, "the clients have done enough", u.hasDoneEnough)
	u.stop()
	u.running.Wait()
	for _, text := range slices.Sorted(maps.Keys(u.refused)) {
		t.Errorf("%d requests were refused: %s", u.refused[text], text)
	}
	for _, fault := range u.history.Check(u.attempts(), time.Minute) {
		t.Error(fault)
	}
	u.checkJobs()
	known, unknown := u.history.Len()
	t.Logf("%d jobs; %d operations, and %d of unknown outcome; workers written off: %d",
		len(u.submitted), known, unknown, u.q.countLines("worker lost"))
}

// hasDoneEnough reports whether the history is long enough to check. Some schedules leave the cluster without a quorum for
// most of their time, so the clients may have to continue after the last fault.
func (u *quorumClients) hasDoneEnough() bool {
	known, _ := u.history.Len()
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.submitted) >= 3 && known >= 200
}

// checkJobs waits for the jobs and checks that each exists exactly once. A task may be retried only if a worker was
// declared lost, which can happen when a busy machine delays a lease renewal.
func (u *quorumClients) checkJobs() {
	t := u.q.t
	t.Helper()
	lost := u.q.countLines("worker lost")
	for name, id := range u.submitted {
		j, err := u.q.Await(u.q.ctx, id, func(Job) bool { return false })
		if err != nil || j.Status != wire.Done {
			t.Errorf("job %s is %s (%s), %v", name, j.Status, j.Reason, err)
			continue
		}
		view, _, err := u.q.api.Job(u.q.ctx, id, 0, 0)
		u.q.must(err)
		for _, s := range view.Stages {
			for _, k := range s.TaskList {
				if k.Attempt > 1+lost {
					t.Errorf("task %s ran %d times, and %d workers were written off", k.ID, k.Attempt, lost)
				}
			}
		}
	}
	names := map[string]string{}
	all, err := u.q.api.ListJobs(u.q.ctx, client.JobQuery{Limit: 1000})
	u.q.must(err)
	for _, j := range all {
		if other, twice := names[j.Name]; twice {
			t.Errorf("job %s exists twice: %s and %s", j.Name, other, j.ID)
		}
		names[j.Name] = j.ID
	}
}

// attempts returns the ids of all attempts in the log, in order, by student.
func (u *quorumClients) attempts() map[string][]string {
	u.q.t.Helper()
	segments, err := u.q.api.SealAttempts(u.q.ctx, 0)
	u.q.must(err)
	found := map[string][]string{}
	for _, g := range segments {
		u.q.must(attempts.ReadSegment(u.q.ctx, u.q.api.Blobs(lake.ErrNotFound), g, func(a wire.Attempt) error {
			found[a.Student] = append(found[a.Student], a.ID)
			return nil
		}))
	}
	return found
}
