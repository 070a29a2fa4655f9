package placement

import (
	"cmp"
	"math"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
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
func FormRounds(v *state.View, requests map[string]PendingRequest, memory Rounds, now int64) (decisions []Decision, next int64) {
	next = math.MaxInt64
	known := map[[2]string]bool{}
	for _, j := range v.OpenJobs() {
		for s := range v.Running(j.ID) {
			if s.Run != jobfile.Elastic {
				continue
			}
			key := [2]string{s.Job, s.Name}
			known[key] = true
			rs := inspectRound(v, s, requests, memory.forStage(s), now)
			if d, wait := rs.decideRound(); d != nil {
				decisions = append(decisions, Decision{wire.CmdFormRound, *d})
			} else if wait > 0 {
				next = min(next, wait)
			}
		}
	}
	for key := range memory {
		if !known[key] {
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
	rs := &roundState{v: v, s: s, now: now, memory: memory, memberRequests: map[string]PendingRequest{}, brokenSince: math.MaxInt64, readySince: math.MaxInt64}
	held := map[string]*wire.Task{}
	for k := range v.Held(s.Job, s.Name) {
		held[k.ID] = k
	}
	request := func(k *wire.Task) (PendingRequest, bool) {
		w, ok := requests[k.ID]
		return w, ok && w.Token == k.Token && w.Round == s.Round
	}
	if r, ok := v.Round(nil, s.Job, s.Name); ok && r.Number == s.Round {
		for _, m := range r.Members {
			k := held[m.Task]
			if k == nil || k.Token != m.Token || memory.exclusions[k.ID].round == r.Number {
				rs.lost++
				continue
			}
			delete(held, m.Task)
			rs.members = append(rs.members, k)
			if w, ok := request(k); ok {
				rs.memberRequests[k.ID] = w
				rs.brokenSince = min(rs.brokenSince, w.At)
			}
		}
	}
	for _, k := range held {
		switch w, ok := request(k); {
		case k.Recalled != "":
			rs.leaving++
		case now < memory.exclusions[k.ID].until:
		case ok:
			rs.ready = append(rs.ready, k)
			rs.readySince = min(rs.readySince, w.At)
		default:
			rs.loading++
		}
	}
	slices.SortFunc(rs.ready, func(a, b *wire.Task) int { return cmp.Compare(a.Index, b.Index) })
	return rs
}

// decideRound returns the next round. If there is none yet, it returns the time at which to decide again, or 0 to wait
// for the next request.
func (rs *roundState) decideRound() (d *wire.FormRound, wait int64) {
	if wait := rs.waitUntil(); wait > 0 {
		return nil, wait
	}
	broken := rs.isBroken()
	next := append(rs.stayingMembers(), rs.ready...)
	switch {
	case !broken && len(rs.ready) == 0 && len(next) == len(rs.members):
		return nil, rs.nextExclusionEnd() // the current round continues unchanged
	case len(next) < max(rs.s.Min, 1):
		next = nil
		if len(rs.members) == 0 || (broken && !rs.hasRecalled()) {
			return nil, rs.nextExclusionEnd() // too few tasks; wait for more
		}
	case len(rs.members) == 0 && rs.leaving > 0:
		return nil, 0 // the next round must start from the state that the recalled tasks are saving
	}
	d = &wire.FormRound{Job: rs.s.Job, Stage: rs.s.Name, After: rs.s.Round, Orderly: !broken, Lost: rs.lost + rs.countSilent()}
	for _, k := range next {
		d.Members = append(d.Members, tokenOf(k))
	}
	d.Witnesses = chooseWitnesses(rs.v, next)
	return d, 0
}

// isBroken reports whether the newest round cannot continue.
func (rs *roundState) isBroken() bool { return rs.lost > 0 || len(rs.memberRequests) > 0 }

// waitUntil returns the deadline for waiting for further requests, or 0 if there is no need to wait.
func (rs *roundState) waitUntil() int64 {
	until := int64(0)
	switch {
	case rs.countSilent() > 0:
		until = rs.brokenSince + rs.silenceLimit()
	case len(rs.ready) > 0 && rs.loading > 0 && (len(rs.members) == 0 || !rs.isBroken()):
		until = rs.readySince + rs.gatherTime()
	}
	if until <= rs.now {
		return 0
	}
	return until
}

// stayingMembers returns the members of the newest round that should be in the next one.
func (rs *roundState) stayingMembers() []*wire.Task {
	stay := slices.DeleteFunc(slices.Clone(rs.members), func(k *wire.Task) bool {
		_, asked := rs.memberRequests[k.ID]
		return k.Recalled != "" || (rs.countSilent() > 0 && !asked)
	})
	if rs.isBroken() {
		return rs.excludeAccused(stay)
	}
	return stay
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

// countSilent counts the members that have sent no request although the round is broken.
func (rs *roundState) countSilent() int {
	if rs.lost > 0 || len(rs.memberRequests) == 0 {
		return 0
	}
	return len(rs.members) - len(rs.memberRequests)
}

// nextExclusionEnd returns when the next exclusion ends, or 0.
func (rs *roundState) nextExclusionEnd() int64 {
	at := int64(0)
	for _, b := range rs.memory.exclusions {
		if b.until > rs.now && (at == 0 || b.until < at) {
			at = b.until
		}
	}
	return at
}
