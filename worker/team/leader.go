package team

import (
	"context"
	"errors"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/panics"
	"cohort/worker/task"
)

// LeaderWork is the work of a whole stage. It divides its passes over a dataset with Pass.Update.
type LeaderWork func(ctx context.Context, l *Leader) (wire.TaskResult, error)

// Leader is the member of a team that runs the stage. A nil Leader has no team.
type Leader struct {
	since    uint64     // the round in which the member became the leader
	requests chan *call // from the work to the goroutine that takes part in the rounds
	calls    int        // number of requests so far
	pending  *call      // the request that a change of round has interrupted, or nil

	cancel context.CancelFunc
	done   chan struct{} // closed when the work has ended, and has set result and err
	result wire.TaskResult
	err    error
}

// Lead runs work on one task of an elastic stage. The other tasks compute parts of the given passes, until their context ends. A
// task of any other stage does the work alone.
func Lead(ctx context.Context, env task.Env, a wire.Assignment, work LeaderWork, passes ...Server) (wire.TaskResult, error) {
	if a.Stage.Run != jobfile.Elastic {
		return work(ctx, nil)
	}
	m := &member{work: work, passes: passes}
	defer m.resign()
	result, err := Together(ctx, env, a, m.takePart)
	if errors.Is(err, errWorkEnded) {
		return m.leader.result, m.leader.err
	}
	return result, err
}

// errWorkEnded ends the rounds of a leader whose work has ended.
var errWorkEnded = errors.New("the leader's work has ended")

// member is a task of a stage that has a leader. Its state outlives each round.
type member struct {
	work   LeaderWork
	passes []Server
	leader *Leader // nil unless this member leads

	call    callID   // the latest request that this member has received
	results [][]byte // this member's results for that request, by part
}

// takePart leads or helps in one round.
func (m *member) takePart(ctx context.Context, t *Team) (none wire.TaskResult, err error) {
	rank, err := m.chooseLeader(ctx, t)
	if err != nil {
		return none, err
	}
	if rank != t.rank {
		m.resign()
		return none, m.help(ctx, t, rank)
	}
	if m.leader == nil {
		m.leader = startLeader(ctx, t.round.Load(), m.work)
	}
	return none, m.lead(ctx, t)
}

// chooseLeader returns the rank of the member that has led the longest, or 0 if no member leads.
func (m *member) chooseLeader(ctx context.Context, t *Team) (int, error) {
	since := make([]int64, t.size)
	if m.leader != nil {
		since[t.rank] = int64(m.leader.since)
	}
	if err := t.sum(ctx, since); err != nil {
		return 0, err
	}
	chosen := 0
	for rank, round := range since {
		if round != 0 && (since[chosen] == 0 || round < since[chosen]) {
			chosen = rank
		}
	}
	return chosen, nil
}

// startLeader starts the work. The work outlives the round's context, and ends only by itself or by member.resign.
func startLeader(ctx context.Context, round uint64, work LeaderWork) *Leader {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	l := &Leader{since: round, requests: make(chan *call), cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(l.done)
		l.err = panics.Catch(ctx, func() (err error) {
			l.result, err = work(ctx, l)
			return err
		})
	}()
	return l
}

// resign stops the member's work as the leader, if it has any.
func (m *member) resign() {
	if m.leader == nil {
		return
	}
	m.leader.cancel()
	<-m.leader.done
	m.leader = nil
}

// lead passes the work's requests to the team, until the work or the round ends.
func (m *member) lead(ctx context.Context, t *Team) error {
	l := m.leader
	for {
		if l.pending == nil {
			select {
			case l.pending = <-l.requests:
			case <-l.done:
				_ = t.sendRequest(ctx, &call{}) // if this fails, the others merely try a new round until the stage has ended
				return errWorkEnded
			case <-t.group.Failed():
				return t.group.Err()
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		c := l.pending
		if err := t.sendRequest(ctx, c); err != nil {
			return err
		}
		if err := m.computeParts(ctx, t, c, t.rank); err != nil {
			return err
		}
		l.pending = nil
		close(c.done)
	}
}

// help computes parts for the leader, until the round or the task ends.
func (m *member) help(ctx context.Context, t *Team, leader int) error {
	for {
		c, err := t.receiveRequest(ctx, leader, m.passes)
		if err != nil {
			return err
		}
		if c.Pass == "" { // the leader reports its result now; if it fails to, a new round follows
			_ = t.group.Close() // the leader's Close would otherwise wait for this member, until Timings.Linger has passed
			<-ctx.Done()
			return ctx.Err()
		}
		err = m.computeParts(ctx, t, c, leader)
		c.request.close()
		if err != nil {
			return err
		}
	}
}

// computeParts computes this member's parts of a request, and sends their results to the leader.
func (m *member) computeParts(ctx context.Context, t *Team, c *call, leader int) error {
	parts, threads := c.request.plan(ctx, c.Costs, t.rank != leader)
	if m.call != c.ID {
		m.call = c.ID
		m.results = make([][]byte, len(parts))
	}
	return t.gather(ctx, threads, parts, m.results, leader)
}
