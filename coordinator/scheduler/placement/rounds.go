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

// of returns the record of a stage, which it creates if necessary.
func (r Rounds) of(s *wire.Stage) *roundFailures {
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
			a := inspectRound(v, s, requests, memory.of(s), now)
			if d, wait := a.decideRound(); d != nil {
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

	members []*wire.Task              // members of the newest round that still run, in rank order
	lost    int                       // number of members of the newest round that no longer run
	ready   []*wire.Task              // non-members that have asked to join
	loading int                       // number of non-members that have not asked to join yet
	leaving int                       // number of preempted non-members that are still saving their state
	broken  map[string]PendingRequest // requests from members; any such request means that the round is broken
	since   int64                     // when the first request in broken arrived
	waiting int64                     // when the first request of a ready task arrived
}

// inspectRound classifies a stage's running tasks by their role in the newest round.
func inspectRound(v *state.View, s *wire.Stage, requests map[string]PendingRequest, memory *roundFailures, now int64) *roundState {
	a := &roundState{v: v, s: s, now: now, memory: memory, broken: map[string]PendingRequest{}, since: math.MaxInt64, waiting: math.MaxInt64}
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
				a.lost++
				continue
			}
			delete(held, m.Task)
			a.members = append(a.members, k)
			if w, ok := request(k); ok {
				a.broken[k.ID] = w
				a.since = min(a.since, w.At)
			}
		}
	}
	for _, k := range held {
		switch w, ok := request(k); {
		case k.Recalled != "":
			a.leaving++
		case now < memory.exclusions[k.ID].until:
		case ok:
			a.ready = append(a.ready, k)
			a.waiting = min(a.waiting, w.At)
		default:
			a.loading++
		}
	}
	slices.SortFunc(a.ready, func(a, b *wire.Task) int { return cmp.Compare(a.Index, b.Index) })
	return a
}

// decideRound returns the next round. If there is none yet, it returns the time at which to decide again, or 0 to wait
// for the next request.
func (a *roundState) decideRound() (d *wire.FormRound, wait int64) {
	if wait := a.waitUntil(); wait > 0 {
		return nil, wait
	}
	broken := a.isBroken()
	next := append(a.stayingMembers(), a.ready...)
	switch {
	case !broken && len(a.ready) == 0 && len(next) == len(a.members):
		return nil, a.nextExclusionEnd() // the current round continues unchanged
	case len(next) < max(a.s.Min, 1):
		next = nil
		if len(a.members) == 0 || (broken && !a.hasRecalled()) {
			return nil, a.nextExclusionEnd() // too few tasks; wait for more
		}
	case len(a.members) == 0 && a.leaving > 0:
		return nil, 0 // the next round must start from the state that the recalled tasks are saving
	}
	d = &wire.FormRound{Job: a.s.Job, Stage: a.s.Name, After: a.s.Round, Orderly: !broken, Lost: a.lost + a.countSilent()}
	for _, k := range next {
		d.Members = append(d.Members, tokenOf(k))
	}
	d.Witnesses = chooseWitnesses(a.v, next)
	return d, 0
}

// isBroken reports whether the newest round cannot continue.
func (a *roundState) isBroken() bool { return a.lost > 0 || len(a.broken) > 0 }

// waitUntil returns the deadline for waiting for further requests, or 0 if there is no need to wait.
func (a *roundState) waitUntil() int64 {
	until := int64(0)
	switch {
	case a.countSilent() > 0:
		until = a.since + a.silenceLimit()
	case len(a.ready) > 0 && a.loading > 0 && (len(a.members) == 0 || !a.isBroken()):
		until = a.waiting + a.gatherTime()
	}
	if until <= a.now {
		return 0
	}
	return until
}

// stayingMembers returns the members of the newest round that should be in the next one.
func (a *roundState) stayingMembers() []*wire.Task {
	stay := slices.DeleteFunc(slices.Clone(a.members), func(k *wire.Task) bool {
		_, asked := a.broken[k.ID]
		return k.Recalled != "" || (a.countSilent() > 0 && !asked)
	})
	if a.isBroken() {
		return a.excludeAccused(stay)
	}
	return stay
}

// gatherTime returns how long ready tasks wait for tasks that are still loading, in milliseconds.
func (a *roundState) gatherTime() int64 {
	if len(a.members) > 0 {
		return joinWait
	}
	return firstJoinWait
}

// hasRecalled reports whether any member has been preempted.
func (a *roundState) hasRecalled() bool {
	return slices.ContainsFunc(a.members, func(k *wire.Task) bool { return k.Recalled != "" })
}

// countSilent counts the members that have sent no request although the round is broken.
func (a *roundState) countSilent() int {
	if a.lost > 0 || len(a.broken) == 0 {
		return 0
	}
	return len(a.members) - len(a.broken)
}

// nextExclusionEnd returns when the next exclusion ends, or 0.
func (a *roundState) nextExclusionEnd() int64 {
	at := int64(0)
	for _, b := range a.memory.exclusions {
		if b.until > a.now && (at == 0 || b.until < at) {
			at = b.until
		}
	}
	return at
}
