package placement

import (
	"cmp"
	"math"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/wire"
)

// PendingRequest is the latest round request from a task of an elastic stage. At is its arrival time in milliseconds,
// on the clock that is passed to FormRounds.
type PendingRequest struct {
	wire.RoundRequest
	At int64
}

// Delays in FormRounds, in milliseconds.
const (
	requestWait   = 100   // how long to wait for the other members' requests after a round has broken
	verdictWait   = 10000 // replaces requestWait while the requests do not show which member is cut off
	joinWait      = 100   // how long to wait for tasks that are still loading, if training is under way
	firstJoinWait = 1000  // how long to wait for tasks that are still loading, if no task is training
	exclusionTime = 1000  // length of the first exclusion of a member that causes rounds to fail; doubles each time
	maxExclusion  = 60000 // maximum length of an exclusion
)

// Rounds records failed rounds by job and stage. FormRounds modifies it. It is not replicated, so a new leader starts
// with an empty Rounds.
type Rounds map[[2]string]*roundFailures

// forStage returns the record of a stage, which it creates if necessary.
func (r Rounds) forStage(s *wire.Stage) *roundFailures {
	key := [2]string{s.Job, s.Name}
	if r[key] == nil {
		r[key] = &roundFailures{exclusions: map[string]exclusion{}}
	}
	return r[key]
}

// roundFailures records the failed rounds of one stage.
type roundFailures struct {
	failedRounds int                  // rounds in a row that broke before a training step was completed
	exclusions   map[string]exclusion // by task id
}

// exclusion keeps a task out of rounds until a given time, and counts how often the task has been excluded.
type exclusion struct {
	until int64
	times int
	round uint64 // the round that the task must leave at once, if any; see JudgeLinks
}

// FormRounds returns the next round for each elastic stage that needs one. The new round consists of the current
// members that still run, and the other tasks that have asked to join. requests is keyed by task ID. now is a monotonic
// time in milliseconds. next is the earliest time at which a decision may change without a new request, or 0.
//
// If two consecutive rounds break before a training step is completed, one member is temporarily excluded: the member
// with the most failed connections, or the newest member in a tie. This guarantees progress under any network partition,
// because two consecutive rounds either complete a step or lead to a smaller round, down to the stage's minimum.
func FormRounds(v *state.View, requests map[string]PendingRequest, memory Rounds, now int64) (decisions []scheduler.Decision, next int64) {
	next = math.MaxInt64
	running := map[[2]string]bool{}
	for _, j := range v.OpenJobs() {
		for s := range v.Running(j.ID) {
			if s.Run != jobfile.Elastic {
				continue
			}
			running[[2]string{s.Job, s.Name}] = true
			rs := inspectRound(v, s, requests, memory.forStage(s), now)
			round, retryAt := rs.decideRound()
			if round != nil {
				decisions = append(decisions, scheduler.Decision{Number: wire.CmdFormRound, Body: *round})
			} else if retryAt > 0 {
				next = min(next, retryAt)
			}
		}
	}

	for key := range memory {
		if !running[key] {
			delete(memory, key)
		}
	}
	if next == math.MaxInt64 {
		next = 0
	}
	return decisions, next
}

// roundState classifies the tasks of an elastic stage.
type roundState struct {
	v      *state.View
	s      *wire.Stage
	now    int64
	memory *roundFailures

	members        []*wire.Task              // members of the newest round that still run, in rank order
	lost           int                       // number of members of the newest round that no longer run
	ready          []*wire.Task              // non-members that have asked to join
	loading        int                       // number of non-members that have not asked to join yet
	leaving        int                       // number of preempted non-members that are still saving their state
	memberRequests map[string]PendingRequest // requests from members; any such request means that the round is broken
	brokenSince    int64                     // when the first request in memberRequests arrived
	readySince     int64                     // when the first request of a ready task arrived
}

// inspectRound classifies a stage's running tasks by their role in the newest round.
func inspectRound(v *state.View, s *wire.Stage, requests map[string]PendingRequest, memory *roundFailures, now int64) *roundState {
	rs := &roundState{
		v:              v,
		s:              s,
		now:            now,
		memory:         memory,
		memberRequests: map[string]PendingRequest{},
		brokenSince:    math.MaxInt64,
		readySince:     math.MaxInt64,
	}
	tasks := map[string]*wire.Task{}
	for k := range v.RunningTasks(s.Job, s.Name) {
		tasks[k.ID] = k
	}
	if r, ok := v.Round(nil, s.Job, s.Name); ok && r.Number == s.Round {
		rs.takeMembers(r, tasks, requests)
	}
	rs.classifyNonMembers(tasks, requests)
	return rs
}

// takeMembers moves the members of the round r from tasks to rs.members, and counts the members that are lost. A member
// is lost if its attempt has ended or JudgeLinks has evicted it. takeMembers also collects the remaining members'
// requests.
func (rs *roundState) takeMembers(r *wire.Round, tasks map[string]*wire.Task, requests map[string]PendingRequest) {
	for _, m := range r.Members {
		k := tasks[m.Task]
		stillRuns := k != nil && k.Token == m.Token
		isEvicted := rs.memory.exclusions[m.Task].round == r.Number
		if !stillRuns || isEvicted {
			rs.lost++
			continue
		}
		delete(tasks, m.Task)
		rs.members = append(rs.members, k)
		if request, ok := rs.currentRequest(k, requests); ok {
			rs.memberRequests[k.ID] = request
			rs.brokenSince = min(rs.brokenSince, request.At)
		}
	}
}

// classifyNonMembers records which of the tasks are leaving, ready to join or still loading.
func (rs *roundState) classifyNonMembers(tasks map[string]*wire.Task, requests map[string]PendingRequest) {
	for _, k := range tasks {
		request, hasAsked := rs.currentRequest(k, requests)
		switch {
		case k.Recalled != "":
			rs.leaving++
		case rs.now < rs.memory.exclusions[k.ID].until:
			// An excluded task neither joins nor delays the next round.
		case hasAsked:
			rs.ready = append(rs.ready, k)
			rs.readySince = min(rs.readySince, request.At)
		default:
			rs.loading++
		}
	}
	slices.SortFunc(rs.ready, func(a, b *wire.Task) int { return cmp.Compare(a.Index, b.Index) })
}

// currentRequest returns a task's request. It returns false unless the request has the task's current token and names
// the newest round.
func (rs *roundState) currentRequest(k *wire.Task, requests map[string]PendingRequest) (PendingRequest, bool) {
	request, ok := requests[k.ID]
	return request, ok && request.Token == k.Token && request.Round == rs.s.Round
}

// decideRound returns the next round. If there is none yet, it returns the time at which to decide again, or 0 to wait
// for the next request.
func (rs *roundState) decideRound() (round *wire.FormRound, retryAt int64) {
	if deadline := rs.waitUntil(); deadline > 0 {
		return nil, deadline
	}
	broken := rs.isBroken()
	staying := rs.stayingMembers()
	if !broken && len(rs.ready) == 0 && len(staying) == len(rs.members) {
		return nil, rs.nextExclusionEnd() // the current round continues unchanged
	}

	nextMembers := slices.Concat(staying, rs.ready)
	if len(nextMembers) < max(rs.s.Min, 1) {
		if len(rs.members) == 0 || (broken && !rs.hasRecalled()) {
			return nil, rs.nextExclusionEnd() // too few tasks; wait for more
		}
		return rs.roundCommand(nil), 0 // an empty round lets the recalled members save the state and leave
	}
	if len(rs.members) == 0 && rs.leaving > 0 {
		return nil, 0 // the next round must start from the state that the recalled tasks are saving
	}
	return rs.roundCommand(nextMembers), 0
}

// roundCommand returns the command that forms a round with the given members.
func (rs *roundState) roundCommand(members []*wire.Task) *wire.FormRound {
	c := &wire.FormRound{
		Job:       rs.s.Job,
		Stage:     rs.s.Name,
		After:     rs.s.Round,
		Orderly:   !rs.isBroken(),
		Lost:      rs.lost + rs.countSilent(),
		Witnesses: chooseWitnesses(rs.v, members),
	}
	for _, k := range members {
		c.Members = append(c.Members, tokenOf(k))
	}
	return c
}

// isBroken reports whether the newest round cannot continue.
func (rs *roundState) isBroken() bool { return rs.lost > 0 || len(rs.memberRequests) > 0 }

// waitUntil returns the deadline for waiting for further requests, or 0 if there is no need to wait. A broken round
// waits for its silent members. Tasks that are ready to join wait for the tasks that are still loading, unless that
// would delay the recovery of a broken round.
func (rs *roundState) waitUntil() int64 {
	isRecovering := len(rs.members) > 0 && rs.isBroken() // the remaining members should not wait for newcomers
	isGathering := len(rs.ready) > 0 && rs.loading > 0   // some tasks are ready to join, and more will be soon
	until := int64(0)
	switch {
	case rs.countSilent() > 0:
		until = rs.brokenSince + rs.silenceLimit()
	case isGathering && !isRecovering:
		until = rs.readySince + rs.gatherTime()
	}
	if until <= rs.now {
		return 0
	}
	return until
}

// stayingMembers returns the members of the newest round that should be in the next one. It omits recalled members and
// silent members. If the round is broken, it may also exclude a member; see excludeAccused.
func (rs *roundState) stayingMembers() []*wire.Task {
	var staying []*wire.Task
	for _, k := range rs.members {
		_, hasAsked := rs.memberRequests[k.ID]
		isSilent := rs.countSilent() > 0 && !hasAsked
		if k.Recalled == "" && !isSilent {
			staying = append(staying, k)
		}
	}
	if rs.isBroken() {
		return rs.excludeAccused(staying)
	}
	return staying
}

// gatherTime returns how long ready tasks wait for tasks that are still loading, in milliseconds.
func (rs *roundState) gatherTime() int64 {
	if len(rs.members) > 0 {
		return joinWait
	}
	return firstJoinWait
}

// hasRecalled reports whether any member has been preempted.
func (rs *roundState) hasRecalled() bool {
	return slices.ContainsFunc(rs.members, func(k *wire.Task) bool { return k.Recalled != "" })
}

// countSilent counts the members that have sent no request although another member has reported the round as broken. It
// returns 0 if a member is lost, because the loss already explains the failure.
func (rs *roundState) countSilent() int {
	if rs.lost > 0 || len(rs.memberRequests) == 0 {
		return 0
	}
	return len(rs.members) - len(rs.memberRequests)
}

// nextExclusionEnd returns when the next exclusion ends, or 0.
func (rs *roundState) nextExclusionEnd() int64 {
	earliest := int64(0)
	for _, e := range rs.memory.exclusions {
		if e.until > rs.now && (earliest == 0 || e.until < earliest) {
			earliest = e.until
		}
	}
	return earliest
}
