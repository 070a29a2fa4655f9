package state

import (
	"reflect"
	"slices"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// A user decides how a model is served by submitting a job file, or by starting, scaling or stopping its deployment. The
// deployment stores the latest decision, and jobs follow it.

func (t *tx) tracksDecisions() bool { return t.level() >= featurelevel.LatestDeploySettings }

// applyDeploySettings applies the deploy section of a submitted job file, which may be nil.
func (t *tx) applyDeploySettings(c *wire.DeploySettings) *wire.Error {
	if c == nil || c.AtPromotion || !t.tracksDecisions() {
		return nil
	}
	d := t.deployment(c.Model)
	if d != nil {
		t.replaceSettings(d, c.Spec)
	}
	hasReplicas := d != nil && d.Status != wire.Ended
	if hasReplicas || c.Start == nil {
		return nil
	}
	v := t.version(c.Model, c.Start.Version)
	if v == nil || v.Stage != wire.Production || t.checkUsable(v) != nil {
		return nil //nolint:nilerr // the next promotion deploys the model
	}
	_, err := t.startAsDecided(*c.Start, t.index)
	return err
}

// replaceSettings applies a user's settings to the serving version and to the version that is being rolled out, so that they
// last however the rollout ends.
func (t *tx) replaceSettings(d *wire.Deployment, spec jobfile.DeploySpec) {
	t.setDeployment(*d, func(d *wire.Deployment) {
		d.Spec = spec
		d.Stopped = false
		d.DecidedIndex = t.index
	})
	t.resizeVersion(d, d.Base(), spec)
	t.resizeVersion(d, d.Next, spec)
}

// keepsSettings reports whether a command chooses only the version, as a rollback or the retraining after an erasure does.
func (t *tx) keepsSettings(c wire.StartDeployment) bool {
	d := t.deployment(c.Model)
	return d != nil && !d.Stopped && reflect.DeepEqual(d.Spec, c.Spec)
}

// startAsDecided deploys a version with the settings that a user chose at the given Raft index.
func (t *tx) startAsDecided(c wire.StartDeployment, index uint64) (string, *wire.Error) {
	if _, err := t.startVersion(c); err != nil {
		return "", err
	}
	t.setDeployment(*t.deployment(c.Model), func(d *wire.Deployment) { d.DecidedIndex = index })
	return c.Model, nil
}

// startForJob deploys a job's version according to the latest decision. If a user has stopped the model, the version is only
// promoted, so that the model is up to date when it is started again.
func (t *tx) startForJob(c wire.StartDeployment) (string, *wire.Error) {
	if err := t.checkRegisterOnly(c.Model, c.Version, c.FromJob); err != nil {
		return "", err
	}
	if err := t.checkRelease(c.Model, c.FromJob); err != nil {
		return "", err
	}
	var submitted uint64
	if j := t.job(c.FromJob); j != nil {
		submitted = j.DeployIndex
	}
	d := t.deployment(c.Model)
	switch {
	case d == nil || submitted > d.DecidedIndex:
		return t.startAsDecided(c, submitted)
	case d.Stopped:
		return t.promote(wire.Promote{
			Model: c.Model, Version: c.Version, Stage: wire.Production, Reason: c.Reason, Unattended: c.Unattended, FromJob: c.FromJob,
		})
	}
	return t.startVersion(withDeploySpec(c, d.Spec))
}

// withDeploySpec returns a copy of a command with other settings.
func withDeploySpec(c wire.StartDeployment, spec jobfile.DeploySpec) wire.StartDeployment {
	c.Spec = spec
	c.Stages = slices.Clone(c.Stages)
	for k, s := range c.Stages {
		c.Stages[k].Tasks = spec.Replicas
		c.Stages[k].Settings = withCacheMB(s.Settings, spec.CacheMB)
	}
	return c
}

// recordStop keeps jobs from undoing a user's stop of a version, or of all versions. before is the deployment before the stop.
func (t *tx) recordStop(before *wire.Deployment, version int, reason string) {
	d := t.deployment(before.Model)
	switch {
	case d.Status == wire.Ended:
		t.setDeployment(*d, func(d *wire.Deployment) {
			d.Stopped = true
			d.DecidedIndex = t.index
		})
	case version == before.Next && before.Returning == "":
		t.recordCancelledRollout(d.Model, version, reason, false)
		t.refreshSafeRollbackTarget(d.Model)
		t.appendTrafficChange(d.Model, wire.Route{Version: version}, reason, "")
		t.returnProduction(before, reason)
	}
}

// markEarlierStops marks the deployments that users stopped below featurelevel.LatestDeploySettings. The other ended deployments
// have a reason from dropVersion, and no traffic has moved since their rollout began.
func (t *tx) markEarlierStops() {
	for _, d := range listRecords[wire.Deployment](nil, t.Txn, tableDeployments, "id") {
		hasFailed := strings.HasPrefix(d.Reason, "version ") && d.Moved <= d.Started
		if d.Status == wire.Ended && !hasFailed {
			t.setDeployment(*d, func(d *wire.Deployment) { d.Stopped = true })
		}
	}
}
