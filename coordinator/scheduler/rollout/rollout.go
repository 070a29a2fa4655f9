// Package rollout decides when a deployment shifts traffic, rolls back or stops replicas. Its decisions are pure
// functions of a state.View, the gateways' statistics and the current time.
package rollout

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/wire"
)

// Timeouts and delays of a rollout, in milliseconds.
const (
	startTimeout = 10 * 60_000 // time limit for all replicas of a new version to become ready
	keepPrevious = 60 * 60_000 // how long the previous version's replicas are kept for a rollback
	keepOthers   = 60_000      // how long other replicas without traffic are kept, so that they can finish their requests
)

// Live returns the gateways' live statistics for a model, by version.
type Live func(model string) map[int]wire.LiveStats

// Decide returns the next step of each deployment, which shifts traffic to the new version, rolls back, or stops
// replicas. now is the leader's clock in Unix milliseconds. All returned decisions are valid in v. Each decision
// carries the deployment's modify index, so it is rejected if an operator has changed the deployment in the meantime.
//
// The caller must pass the returned Health to the next call, as the parameter named last. next is the earliest time at
// which more work is due, or 0.
func Decide(v *state.View, now int64, live Live, last Health) (decisions []scheduler.Decision, next int64, current Health) {
	current = Health{breaches: map[Breach]int64{}, unused: map[string]int64{}}
	next = math.MaxInt64
	for _, d := range v.Deployments(nil) {
		if d.Status == wire.Ended {
			continue
		}
		r := &rollout{v: v, now: now, d: d, next: math.MaxInt64, unused: current.unused}
		r.checkThresholds(live, last, current)
		r.recordUnused(last)
		r.decide()
		if r.decision != nil {
			decisions = append(decisions, *r.decision)
		}
		next = min(next, r.next)
	}
	if next == math.MaxInt64 {
		next = 0
	}
	return decisions, next, current
}

// rollout decides the next step of one deployment.
type rollout struct {
	v          *state.View
	now        int64
	next       int64
	d          *wire.Deployment
	breachText string // describes the threshold that the new version currently exceeds; empty if there is none
	overdue    bool   // the breach has lasted long enough for a rollback
	decision   *scheduler.Decision

	unused map[string]int64 // see Health.unused
}

// decide sets r.decision to the most urgent step that is due, if there is one.
func (r *rollout) decide() {
	r.rollBack()
	if r.decision == nil {
		r.advanceTraffic()
	}
	if r.decision == nil {
		r.stopUnused()
	}
}

// isDue reports whether the given time has been reached. If not, it schedules a wake-up for that time in r.next.
func (r *rollout) isDue(when int64) bool {
	if when > r.now {
		r.next = min(r.next, when)
	}
	return when <= r.now
}

// rollBack rolls the traffic back if the new version has exceeded a threshold for long enough.
func (r *rollout) rollBack() {
	if !r.overdue {
		return
	}
	candidate, _ := r.d.Trial()
	reason := fmt.Sprintf("version %d: %s", candidate, r.breachText)
	_ = r.moveTraffic(wire.MoveTraffic{Rollback: true, Reason: reason}) // if the rollback is rejected, the next call retries it
}

// moveTraffic stores the command in r.decision. If the state would reject the command, it returns that error instead.
func (r *rollout) moveTraffic(c wire.MoveTraffic) *wire.Error {
	c.Model = r.d.Model
	c.Auto = true
	c.CheckIndex = r.d.ModifyIndex
	if refused := r.v.CheckMoveTraffic(c); refused != nil {
		return refused
	}
	r.decision = &scheduler.Decision{Number: wire.CmdMoveTraffic, Body: c}
	return nil
}

// stopReplicas sets r.decision to a command that stops the replicas of a version.
func (r *rollout) stopReplicas(version int, reason string) {
	r.decision = &scheduler.Decision{Number: wire.CmdStopDeployment, Body: wire.StopDeployment{
		Model: r.d.Model, Version: version, Reason: reason, CheckIndex: r.d.ModifyIndex,
	}}
}

// advanceTraffic takes the next step for the new version, d.Next, if there is one. During a rollback, it returns the
// traffic to that version as soon as possible. In an automatic rollout, it shifts the next share of traffic once all
// replicas are ready and the current step is over. A version that has no traffic yet is stopped if its replicas do not
// become ready.
func (r *rollout) advanceTraffic() {
	d := r.d
	if d.Next == 0 {
		return
	}
	isRollback := d.Returning != ""
	if isRollback {
		// A rollback moves the traffic as soon as one replica is ready, without waiting for the others.
		refused := r.moveTraffic(wire.MoveTraffic{Rollback: true, Reason: d.Returning})
		if refused == nil {
			return
		}
	}

	share := d.Share(d.Next)
	if !r.allReady() {
		if share == 0 {
			r.stopUnready()
		}
		return
	}
	if !d.Auto || isRollback {
		return
	}
	if share > 0 && !r.isStepOver() {
		return
	}
	r.shiftTraffic(share)
}

// isStepOver reports whether the current traffic split has lasted for the hold time, and no threshold is exceeded.
func (r *rollout) isStepOver() bool {
	return r.breachText == "" && r.isDue(r.d.Moved+r.d.Spec.HoldMS())
}

// shiftTraffic moves to the next traffic split, given the new version's current share in percent. If the state would
// reject that split, the rollout ends: a version without traffic is stopped, and a version with traffic is rolled back.
// If a version merely lacks a ready replica, the rollout waits instead.
func (r *rollout) shiftTraffic(share int) {
	c := r.nextTraffic(share)
	refused := r.moveTraffic(c)
	if refused == nil {
		return
	}
	if r.lacksReplica(c.Routes) {
		return // do not give up, because the replica may become ready again
	}

	reason := fmt.Sprintf("version %d cannot receive traffic: %s", r.d.Next, refused.Message)
	if share == 0 {
		r.stopReplicas(r.d.Next, reason)
		return
	}
	_ = r.moveTraffic(wire.MoveTraffic{Rollback: true, Reason: reason}) // if the rollback is rejected, the next call retries it
}

// nextTraffic returns the next traffic split, given the new version's current share in percent. A canary rollout takes
// its next larger percentage, as long as another version has traffic. Otherwise the new version gets all traffic.
func (r *rollout) nextTraffic(share int) wire.MoveTraffic {
	base := r.d.Base()
	newVersion := r.d.Next
	if r.d.Spec.Strategy == "canary" && base != 0 {
		for _, percent := range r.d.Spec.Canary {
			if percent > share {
				return wire.MoveTraffic{
					Routes: []wire.Route{{Version: base, Percent: 100 - percent}, {Version: newVersion, Percent: percent}},
					Reason: fmt.Sprintf("canary: %d %% for version %d", percent, newVersion),
				}
			}
		}
	}
	return wire.MoveTraffic{
		Routes: []wire.Route{{Version: newVersion, Percent: 100}},
		Reason: fmt.Sprintf("%s: version %d has all of the traffic", r.d.Spec.Strategy, newVersion),
	}
}

// lacksReplica reports whether a version in routes has no ready replica.
func (r *rollout) lacksReplica(routes []wire.Route) bool {
	ready := r.v.Replicas(r.d.Model)
	return slices.ContainsFunc(routes, func(route wire.Route) bool { return len(ready[route.Version]) == 0 })
}

// newReplicas returns the replicas of the new version, excluding the replacements for replicas that are being moved.
func (r *rollout) newReplicas() []*wire.Task {
	return state.WantedReplicas(r.v.Tasks(nil, r.d.Jobs[r.d.Next], state.ServeStage))
}

// allReady reports whether all replicas of the new version are ready.
func (r *rollout) allReady() bool {
	tasks := r.newReplicas()
	for _, k := range tasks {
		if !k.Serves() {
			return false
		}
	}
	return len(tasks) > 0
}

// stopUnready stops a new version whose replicas fail too often or take too long to become ready.
func (r *rollout) stopUnready() {
	version := r.d.Next
	jobID := r.d.Jobs[version]
	retries := 0
	if s, ok := r.v.Stage(nil, jobID, state.ServeStage); ok {
		retries = s.Retries
	}
	// The tasks' failure counts matter only if the job was started for this rollout.
	j, ok := r.v.Job(nil, jobID)
	isNewJob := ok && j.Submitted == r.d.Started

	replicas := r.newReplicas()
	ready := 0
	detail := "" // why the first waiting replica is not ready
	for _, k := range replicas {
		hasFailed := k.Cause == wire.CauseFatal || k.Failures > retries
		switch {
		case k.Serves():
			ready++
		case isNewJob && hasFailed:
			r.stopReplicas(version, fmt.Sprintf("replica %s failed %d times: %s", k.ID, k.Failures, k.Error))
			return
		case detail == "" && k.Reason != "":
			detail = ": " + k.Reason
		}
	}
	if r.isDue(r.d.Started + startTimeout) {
		reason := fmt.Sprintf("%d of %d replicas ready after %d minutes%s", ready, len(replicas), startTimeout/60_000, detail)
		r.stopReplicas(version, reason)
	}
}

// recordUnused records when each unused version lost its traffic. It keeps the time from last if there is one.
// Otherwise it uses the time of the deployment's latest traffic shift. That time is never earlier than the true time,
// so a new leader never stops replicas early.
func (r *rollout) recordUnused(last Health) {
	for version, job := range r.d.Jobs {
		if version != r.d.Next && r.d.Share(version) == 0 {
			r.unused[job] = cmp.Or(last.unused[job], r.d.Moved)
		}
	}
}

// stopUnused stops the replicas of the lowest version that has had no traffic for long enough.
func (r *rollout) stopUnused() {
	for _, version := range slices.Sorted(maps.Keys(r.d.Jobs)) {
		since, isUnused := r.unused[r.d.Jobs[version]]
		if !isUnused {
			continue
		}
		keep := int64(keepOthers)
		reason := "no longer receives traffic"
		if q, ok := r.v.ItemSums(r.d.Model, version); ok && q.HasUncounted() {
			keep = keepPrevious // the replicas must still predict the answers that the version has served
		}
		if version == r.d.Previous {
			keep = keepPrevious
			reason = "the next version has been serving for an hour"
		}
		if r.hasReachedCutoff(version) {
			keep = keepOthers
			reason = "its weights must be deleted by an erasure's deadline"
		}
		if r.isDue(since + keep) {
			r.stopReplicas(version, reason)
			return
		}
	}
}
