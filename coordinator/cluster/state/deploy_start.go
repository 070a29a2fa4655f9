package state

import (
	"fmt"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// kindServe is the kind of the jobs whose tasks are replicas.
const kindServe = "serve"

// startDeployment deploys a version. A request from a job gives way to a user's later decision.
func (t *tx) startDeployment(c wire.StartDeployment) (string, *wire.Error) {
	defer t.actAs(t.requester(c.Model, c.FromJob))()
	switch {
	case !t.tracksDecisions():
		return t.startVersion(c)
	case c.FromJob != "":
		return t.startForJob(c)
	case t.keepsSettings(c):
		return t.startVersion(c)
	}
	return t.startAsDecided(c, t.index)
}

// startVersion starts the replicas of a version, without moving any traffic. If the version is already deployed, it
// only applies c.Spec and, if c.Default is set, makes the model the default.
func (t *tx) startVersion(c wire.StartDeployment) (string, *wire.Error) {
	d, deployed, err := t.checkStart(c)
	if err != nil {
		return "", err
	}
	if deployed {
		t.changeSpec(d, c.Version, c.Spec)
		d = t.deployment(c.Model)
		if t.makesDefault(c) {
			t.setDeployment(*d, func(d *wire.Deployment) { d.DefaultIndex = t.index })
			t.settleDefault()
		}
		if d.Next != 0 && d.Run.Job != "" && t.requestingRun(c).Job == "" { // a user takes the rollout over
			t.setDeployment(*t.deployment(c.Model), func(d *wire.Deployment) { d.Run = wire.RunRef{} })
		}
		return c.Model, nil
	}

	if len(c.Stages) != 1 || c.Stages[0].Name != ServeStage || c.Stages[0].Run != jobfile.Service {
		return "", refuseWith(wire.CodeInvalid, "a deployment's job has one stage, the service %s", ServeStage)
	}
	if d.Jobs[c.Version] == "" {
		c.Job.Kind = kindServe
		if _, err := t.newJob(t.actor, c.Job, c.Stages); err != nil {
			return "", err
		}
	}
	t.setDeployment(*d, func(d *wire.Deployment) { t.beginRollout(d, c) })
	t.recordOverride(c)
	if d.Jobs[c.Version] != "" {
		t.scaleStandby(c.Model, c.Version)
	}
	t.settleDefault()
	return c.Model, nil
}

// beginRollout makes c.Version the incoming version of d, and resets the fields that describe the previous rollout. It
// records the reason and the actor, because the traffic moves in a later command.
func (t *tx) beginRollout(d *wire.Deployment, c wire.StartDeployment) {
	if d.Jobs[c.Version] == "" {
		d.Jobs[c.Version] = c.Job.ID
	}
	d.Status = wire.Starting
	d.Stopped = false
	d.Next = c.Version
	d.Spec = c.Spec
	d.Auto = c.Auto
	d.Started = t.now
	d.Run = t.requestingRun(c)
	d.Reason = fmt.Sprintf("waits for replicas of version %d", c.Version)

	clearRequest(d)
	d.Undone = false
	d.Returning = ""
	if d.Previous == c.Version {
		d.Previous = 0 // the incoming version cannot also be the rollback target
	}

	if t.level() >= featurelevel.Owners {
		d.StartedBy = t.actor
		d.StartReason = c.Reason
	}
	if c.Force {
		d.Forced = c.Reason
	}
	if c.Force && t.level() >= featurelevel.ForcedBy {
		d.ForcedBy = t.actor
	}
	if c.Rollback {
		d.Returning = rollbackReason(wire.MoveTraffic{Reason: c.Reason})
		d.ForcedBy = t.actor
	}
	if t.makesDefault(c) {
		d.DefaultIndex = t.index
	}
}

// clearRequest removes who asked for a deployment's rollout, and why.
func clearRequest(d *wire.Deployment) {
	d.StartedBy = ""
	d.StartReason = ""
	d.Forced = ""
	d.ForcedBy = ""
}

// recordOverride adds a forced rollout to the model's history. Its version may serve students without ever being promoted.
func (t *tx) recordOverride(c wire.StartDeployment) {
	if !c.Force || t.level() < featurelevel.Owners {
		return
	}
	_, overridden, _ := t.checkPromotion(promotionAfter(c)) // checkStart has accepted it
	t.appendChange(wire.ModelChange{Model: c.Model, Version: c.Version, What: wire.ChangeForced, Reason: c.Reason, Passed: overridden})
}

// promotionAfter returns the promotion with which a rollout ends.
func promotionAfter(c wire.StartDeployment) wire.Promote {
	return wire.Promote{Model: c.Model, Version: c.Version, Stage: wire.Production, Force: c.Force, Admin: c.Admin, Reason: c.Reason}
}

// checkStart validates a StartDeployment command. It returns the model's deployment, or a new deployment that is not
// stored yet. deployed is true if the version is already being rolled out, or if it has all the traffic and no rollout
// is in progress. The command is rejected while another version is being rolled out.
//
// For a rollback, an automatic rollout or a forced rollout, checkStart also checks now whether the version may go into
// production, because nobody may be watching when the traffic moves.
func (t *tx) checkStart(c wire.StartDeployment) (d *wire.Deployment, deployed bool, err *wire.Error) {
	v := t.version(c.Model, c.Version)
	if v == nil {
		return nil, false, refuseUnknownVersion(c.Model, c.Version)
	}
	if err := t.checkUsable(v); err != nil {
		return nil, false, err
	}
	if err := t.checkUnattended(v, c.Unattended); err != nil {
		return nil, false, err
	}
	if err := t.checkPostponed(v, c.FromJob != "", c.FromJob); err != nil {
		return nil, false, err
	}

	d = t.deployment(c.Model)
	switch {
	case d == nil && c.CheckIndex != 0:
		return nil, false, refuseWith(wire.CodeConflict, "model %s is not deployed any more", c.Model)
	case d == nil:
		d = &wire.Deployment{Model: c.Model}
	default:
		d, err = t.checkDeployment(c.Model, c.CheckIndex)
		if err != nil {
			return nil, false, err
		}
	}

	isIncoming := d.Next == c.Version
	isLive := d.Next == 0 && versionWithAllTraffic(d.Routes) == c.Version
	if isIncoming || isLive {
		return d, true, nil
	}
	if d.Next != 0 {
		return nil, false, refuseWith(wire.CodeConflict, "version %d of model %s is on its way: promote it or roll it back first", d.Next, c.Model)
	}

	if c.Rollback {
		return d, false, t.checkWasInProduction(c.Model, c.Version)
	}
	if !c.Auto && !c.Force {
		return d, false, nil
	}
	_, _, err = t.checkPromotion(promotionAfter(c))
	return d, false, err
}

// checkNotServing rejects stopping or retrying a job that belongs to a deployment, and retrying a finished job that
// used to belong to a deployment. Only the deployment commands manage such jobs. An unfinished serve job without a
// deployment may be stopped.
func (t *tx) checkNotServing(j *wire.Job) *wire.Error {
	if j.Kind != kindServe {
		return nil
	}
	for _, d := range listRecords[wire.Deployment](nil, t.Txn, tableDeployments, "id") {
		for version, job := range d.Jobs {
			if job == j.ID {
				return refuseWith(wire.CodeConflict, "job %s serves version %d of model %s: see cohort deploy stop", j.ID, version, d.Model)
			}
		}
	}
	if j.Status.Final() {
		return refuseWith(wire.CodeConflict, "job %s served a model, and no deployment knows it any more: see cohort deploy start", j.ID)
	}
	return nil
}
