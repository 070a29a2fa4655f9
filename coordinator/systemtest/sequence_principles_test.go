package systemtest

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// This file checks the principles of releases, with which the manual's page on deployment begins.

// A releaseRequest is a user's accepted request, with the states around it.
type releaseRequest struct {
	model         string
	before, after *state.View
	index         uint64 // of its first write
}

// sendRelease sends a request about a course's model. It calls check if the request was accepted, and no other change of the model
// came first.
func (s *school) sendRelease(c *courseLedger, send func() (wire.Outcome, error), check func(releaseRequest)) error {
	before := s.view()
	out, err := send()
	r := releaseRequest{model: c.name, before: before, after: s.view(), index: out.Index}
	cameFirst := func(change wire.ModelChange) bool { return before.Index() < change.Index && change.Index < out.Index }
	if err == nil && r.after.Index() >= out.Index && !slices.ContainsFunc(r.after.History(nil, c.name), cameFirst) {
		check(r)
	}
	return err
}

// deploymentOf returns an empty deployment if a model has none.
func deploymentOf(v *state.View, model string) *wire.Deployment {
	if d, ok := v.Deployment(nil, model); ok {
		return d
	}
	return &wire.Deployment{}
}

// lastingRollout returns the version whose rollout was in progress before the request and still is, or 0.
func (r releaseRequest) lastingRollout() int {
	old, d := deploymentOf(r.before, r.model), deploymentOf(r.after, r.model)
	if d.Next != old.Next || d.Started != old.Started {
		return 0
	}
	return d.Next
}

func (s *school) checkPromotion(r releaseRequest) {
	for _, change := range r.after.History(nil, r.model) {
		switch incoming := r.lastingRollout(); {
		case change.Index != r.index:
		case change.What == wire.ChangeTraffic:
			s.violate("a promotion moves no traffic", "%s@%d has %d %%", r.model, change.Version, *change.Percent)
		case change.To == wire.Production && !change.External && incoming != 0 && incoming != change.Version:
			s.violate("no other version is promoted during a rollout", "%s@%d is being rolled out", r.model, incoming)
		}
	}
}

// checkCancellation checks a rollback that names no version. movesAllTraffic is wire.Promote.Traffic.
func (s *school) checkCancellation(r releaseRequest, movesAllTraffic bool) {
	old, d := deploymentOf(r.before, r.model), deploymentOf(r.after, r.model)
	m, _ := r.after.Model(nil, r.model)
	if incoming := r.lastingRollout(); incoming != 0 && incoming != m.Production && d.Returning == "" {
		s.violate("a rollback cancels other versions' rollouts", "%s@%d is still being rolled out", r.model, incoming)
	}
	if old.Share(old.Next) > 0 && !movesAllTraffic && d.Base() != old.Base() {
		s.violate("a rollback undoes a canary first", "the traffic of %s went from %v to %v", r.model, old.Routes, d.Routes)
	}
	for _, change := range r.after.History(nil, r.model) {
		if change.Index == r.index && change.What == wire.ChangeRolledBack && !m.IsRolledBack(change.Before) {
			s.violate("a rollback marks what it withdraws", "%s@%d has left production without a mark", r.model, change.Before)
		}
	}
}

// deployUnnamed starts a deployment without naming a version.
func (s *school) deployUnnamed(c *courseLedger, _ int) error {
	send := func() (wire.Outcome, error) {
		return s.api.StartDeployment(s.t.Context(), c.name, wire.DeployRequest{Auto: true})
	}
	err := s.sendRelease(c, send, func(r releaseRequest) {
		m, _ := r.before.Model(nil, r.model)
		if incoming := deploymentOf(r.after, r.model).Next; incoming != r.lastingRollout() && m.IsRolledBack(incoming) {
			s.violate("no command picks a rolled-back version", "%s@%d is being rolled out", r.model, incoming)
		}
	})
	c.stopped = c.stopped && err != nil
	c.settings = s.deploymentSettings(c)
	return err
}

// checkTrafficIsRecorded checks that a change of the traffic during the step, except a later timed step, says who has made it. A
// version that has completed its rollout must have been in production.
func (s *school) checkTrafficIsRecorded(c *courseLedger) {
	now := s.view()
	old, d := deploymentOf(s.before, c.name), deploymentOf(now, c.name)
	isLaterStep := d.Auto && d.Next == old.Next && old.Share(old.Next) > 0
	if d.Model == "" || slices.Equal(old.Routes, d.Routes) || isLaterStep {
		return
	}
	changes := slices.DeleteFunc(now.History(nil, c.name), func(change wire.ModelChange) bool { return change.Index <= s.before.Index() })
	isRecord := func(change wire.ModelChange) bool {
		return change.Actor != "" && (change.What == wire.ChangeTraffic || change.To == wire.Production)
	}
	if !slices.ContainsFunc(changes, isRecord) {
		s.violate("a change of the traffic has a history entry", "%s went from %v to %v", c.name, old.Routes, d.Routes)
	}

	m, existed := s.before.Model(nil, c.name)
	isPromotion := func(change wire.ModelChange) bool { return change.To == wire.Production && change.Version == d.Base() }
	wasInProduction := (existed && m.Production == d.Base()) || slices.ContainsFunc(changes, isPromotion)
	if d.Status == wire.Live && d.Base() != old.Base() && !wasInProduction {
		s.violate("a completed rollout makes its version production", "%s@%d is serving", c.name, d.Base())
	}
}
