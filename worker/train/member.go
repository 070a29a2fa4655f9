package train

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dkt"
	"cohort/dkt/sequence"
	"cohort/worker/collective"
	"cohort/worker/task"
)

// In a round of an elastic stage, the members of the previous round wait for the others to connect for joinWait plus
// the duration of two steps.
const joinWait = 2 * time.Second

// member is a task that trains with other tasks in successive rounds. Its state outlives each round: if another member
// is lost, it resumes from its last completed step. Its methods are not safe for concurrent use.
type member struct {
	j           *Job
	env         task.Env
	task        wire.Task
	gang        bool       // true for a gang-scheduled stage, which has only one round, so losing a member fails the task
	st          *dkt.State // nil before the first round
	saver       *saver
	monitor     *monitor
	links       *linkChecker
	lastRound   uint64            // the latest round that this member took part in
	joinFailed  bool              // the members of lastRound could not all connect
	joinedCount int               // the Count of the latest round in which they could
	mustStay    atomic.Bool       // true once peers may have started a step that needs this member; it must then finish that step before it leaves
	nextRequest wire.RoundRequest // sent to the leader while this member waits for a round
	closing     sync.WaitGroup    // tracks the goroutines that close the groups of past rounds
}

// newMember returns a member that starts from the state st, or from the round's state if st is nil. The caller must
// call train exactly once.
func newMember(ctx context.Context, j *Job, a wire.Assignment, st *dkt.State) *member {
	if j.env.Updates == nil {
		j.env.Updates = task.NewUpdates(a)
	}
	m := &member{
		j:     j,
		env:   j.env,
		task:  a.Task,
		gang:  a.Stage.Run == jobfile.Gang,
		st:    st,
		saver: newSaver(ctx, j.env, a.Stage.Job+"/"+a.Stage.Name),
	}
	m.links = newLinkChecker(j.env.Dial, j.env.Progress)
	m.env.Progress = m.links.progress // adds the link checks to each progress report
	reporter := startEpochReporter(ctx, j.env)
	m.monitor = newMonitor(m.env, m.saver, reporter, j.config)
	return m
}

// train takes part in successive rounds until training ends. On failure it returns the task's own error, the context's
// error or a *RecalledError. A gang member also fails when another member is lost.
func (m *member) train(ctx context.Context) (err error) {
	defer func() {
		// After a failure, the task's next attempt can resume from the newest state.
		saveState := err != nil && ctx.Err() == nil && !DiscardsState(err)
		m.finish(saveState)
	}()
	if !m.gang {
		stopChecks := m.links.start(ctx)
		defer stopChecks()
		current, _, _ := m.env.Updates.Latest()
		m.links.checkBeforeJoining(ctx, current, m.task.Node)
	}

	for {
		r, err := m.awaitRound(ctx)
		if err != nil {
			return err
		}
		err = m.takePartInRound(ctx, r)
		m.lastRound = r.Number
		if err == nil || ctx.Err() != nil || m.gang {
			return err
		}
		if lost, ok := errors.AsType[*collective.PeerLostError](err); ok {
			m.recordLoss(r, lost)
		} else if !isRoundChange(err) {
			return err
		}
	}
}

// finish stops the member's background work, and copies its statistics to the job. If saveState is true, it first waits
// for the newest state to be saved.
func (m *member) finish(saveState bool) {
	m.saver.finish(saveState)
	m.monitor.reporter.finish()
	m.closing.Wait()
	m.j.rate = m.monitor.rate(m.monitor.rateSince)
	m.j.membership = m.monitor.membership()
}

// isRoundChange reports whether err means only that a newer round has replaced the member's round.
func isRoundChange(err error) bool {
	return errors.Is(err, errReplaced) || errors.Is(err, dkt.ErrTurn) || errors.Is(err, collective.ErrStale)
}

// recordLoss prepares the request for a new round after r has lost a member.
func (m *member) recordLoss(r wire.Round, lost *collective.PeerLostError) {
	m.nextRequest = m.lossRequest(r)
	// Report the lost member as unreachable only after a failed connection attempt, which is direct evidence.
	if m.joinFailed {
		m.nextRequest.Accused = lost.Task
		m.links.checkSoon()
	}
	m.env.Logger.Info("round is broken", "round", r.Number, "steps", m.nextRequest.Steps, "lost", lost.Task,
		"error", lost.Err)
}

// lossRequest returns the request for a new round after r was broken by the loss of a member.
func (m *member) lossRequest(r wire.Round) wire.RoundRequest {
	return wire.RoundRequest{Round: r.Number, Steps: m.monitor.stepsIn(r.Number)}
}

// awaitRound returns the next round that includes this task. While it waits, it requests a round from the leader and
// reports its progress as waiting. It returns a *RecalledError if the task is recalled. A gang member never waits: it
// fails unless it is in the current round.
func (m *member) awaitRound(ctx context.Context) (wire.Round, error) {
	defer m.env.RequestRound(nil)
	for {
		r, recalled, changed := m.env.Updates.Latest()
		rank := r.Rank(m.task.ID)
		isMember := rank >= 0 && (m.gang || r.Members[rank].Token == m.task.Token)
		switch {
		case isMember && r.Number > m.lastRound:
			return r, nil
		case m.gang:
			return r, fmt.Errorf("task %s is not a member of round %d", m.task.ID, r.Number)
		case !isMember && recalled != "":
			return r, m.leave(ctx, r, recalled)
		}

		// A request from recordLoss applies only to the round that broke.
		if m.nextRequest.Round != r.Number {
			m.nextRequest = wire.RoundRequest{Round: r.Number}
		}
		m.env.RequestRound(&m.nextRequest)
		m.j.returnThreads()
		m.env.Progress(m.monitor.waitingProgress(m.st))
		select {
		case <-changed:
		case <-ctx.Done():
			return r, ctx.Err()
		}
	}
}

// leave returns the *RecalledError that ends a recalled task. If the next round r has no members, nobody would keep the
// state, so leave first saves it. Every departing member saves the same blob.
func (m *member) leave(ctx context.Context, r wire.Round, reason string) error {
	if len(r.Members) == 0 && m.st != nil {
		if _, err := m.saver.save(ctx, m.st, r.Number); err != nil {
			m.env.Logger.Warn("could not save the training state: training resumes from the last checkpoint", "error", err)
		}
	}
	return &RecalledError{Reason: reason}
}

// takePartInRound connects the members of a round, brings them to the same state and trains until
// the round or the training ends.
func (m *member) takePartInRound(parent context.Context, r wire.Round) (err error) {
	ctx, cancel := context.WithCancelCause(parent)
	m.mustStay.Store(false)
	var watching sync.WaitGroup
	watching.Go(func() { cancelWhenReplaced(ctx, m.env.Updates, r.Number, m.mustStay.Load, cancel) })
	defer func() {
		// The cancellation can surface as any error. Report its cause instead, unless the error shows wrong arithmetic.
		wasReplaced := context.Cause(ctx) == errReplaced //nolint:errorlint // the cause is exactly this value
		if wasReplaced && err != nil && !DiscardsState(err) {
			err = errReplaced
		}
		cancel(nil)
		watching.Wait()
	}()

	member := dkt.Member{Rank: r.Rank(m.task.ID), Size: len(r.Members), Threads: m.j.useThreads}
	if !m.gang {
		member.Turn = func() bool { return m.env.Updates.HasRoundAfter(r.Number) }
	}
	m.links.beginRound(r, member.Rank)
	g, err := m.joinGroup(ctx, r, member.Rank)
	m.joinFailed = err != nil
	if err != nil {
		return err
	}
	m.joinedCount = r.Count
	// Close the group in the background, so that the next round does not wait for it. Close always returns nil.
	defer m.closing.Go(func() { _ = g.Close() })
	if !m.gang {
		watching.Go(func() { m.reportLoss(ctx, g, r) })
	}

	if err := m.agreeOnState(ctx, g, member, r); err != nil {
		return err
	}
	return m.trainInRound(ctx, g, member, r)
}

// joinGroup connects to the other members of a round.
func (m *member) joinGroup(ctx context.Context, r wire.Round, rank int) (*collective.Group, error) {
	timings := m.env.Timings
	timings.Join = m.joinTimeout(r)
	return collective.Join(ctx, collective.Config{
		Round:   r,
		Rank:    rank,
		Hub:     m.env.Hub,
		Dial:    m.env.Dial,
		Timings: timings,
		Logger:  m.env.Logger,
		Dense:   m.j.level < featurelevel.SparseGradients,
	})
}

// joinTimeout returns how long the member waits for the others to connect in round r. In an elastic stage, a short wait
// suffices: all members are already running, and at worst they must first finish a step. But a member that was not in
// the previous round cannot know how long that step takes. If it gave up too early, it would break the round again and
// again, so it leaves the short timeout to the others.
func (m *member) joinTimeout(r wire.Round) time.Duration {
	missedPreviousRound := r.Count > m.joinedCount+1
	waitsForUnknownStep := r.Orderly && missedPreviousRound
	if m.gang || waitsForUnknownStep {
		return m.env.Timings.Join
	}
	return joinWait + 2*m.monitor.medianStep()
}

// reportLoss requests a new round as soon as a member is lost, even while this member is computing.
func (m *member) reportLoss(ctx context.Context, g *collective.Group, r wire.Round) {
	select {
	case <-g.Failed():
	case <-ctx.Done():
		return
	}
	_, isLoss := errors.AsType[*collective.PeerLostError](g.Err())
	if isLoss && ctx.Err() == nil {
		request := m.lossRequest(r)
		m.env.RequestRound(&request)
	}
}

// trainInRound trains from the state that the members have agreed on. It balances the members' shares and audits their
// arithmetic. If training ends in this round, it checks that all members have the same weights.
func (m *member) trainInRound(ctx context.Context, g *collective.Group, member dkt.Member, r wire.Round) error {
	m.monitor.beginRound(r, member, m.st)
	m.monitor.reportsPace = member.Rank == 0 && !m.gang && m.j.level >= featurelevel.GrowthLimit

	b := newBalancer(g, member, m.monitor.now)
	b.computed = &m.links.computed
	if member.Size > 1 {
		member.Deal = b.partition
	}
	audits, err := m.startAudits(ctx, g, member, r, b)
	if err != nil {
		return err
	}
	network := timedNetwork{Network: m.j.engine, balancer: b, pace: &m.monitor.pace}
	if audits != nil {
		network.Network = audits
		member.Deal = audits.partition
	}

	err = m.runSteps(ctx, g, member, network)
	err = m.endAudits(audits, err)
	if err == nil {
		err = agreeOnHash(ctx, g, member, m.st.BestHash)
	}
	return explainDivergence(err, m.j.config, m.st.Epoch)
}

// runSteps runs the training loop. If training ends in this round and the version of the stage supports it, the members
// then sum the item errors together.
func (m *member) runSteps(ctx context.Context, g *collective.Group, member dkt.Member, network timedNetwork) (err error) {
	j := m.j
	data := dkt.Data{Train: j.data.Parts[sequence.Train], Valid: j.data.Parts[sequence.Valid], Best: &j.validation}
	group := &steppedGroup{Group: g, monitor: m.monitor, balancer: network.balancer}
	if err := dkt.TrainNetwork(ctx, j.config, data, network, member, group, m.st, m.monitor); err != nil {
		return err
	}
	if j.sumsItemErrorsTogether() {
		j.itemErrors, err = j.sumItemErrors(ctx, m.st, member, g)
	}
	return err
}

// steppedGroup is a group that tells the monitor which step is being reduced.
type steppedGroup struct {
	*collective.Group
	monitor  *monitor
	balancer *balancer
}

// Reduce implements dkt.Reducer.
func (g *steppedGroup) Reduce(ctx context.Context, epoch, step uint32, v []int64) error {
	g.monitor.beginReduce(epoch, step, g.balancer.shares[g.balancer.rank])
	return g.Group.Reduce(ctx, epoch, step, v)
}
