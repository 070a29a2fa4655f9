package state

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// CheckJobName refuses a name that a feature pipeline would share with a job or schedule of another kind. Jobs of one name share
// their schedule, stored answers, drift baseline and alerts, so a feature run could otherwise change a model's next dataset.
//
// The check needs no feature level, because no job of kind features exists below featurelevel.FeaturePipelines.
func (v *View) CheckJobName(name, kind string) *wire.Error {
	owner, ownerKind := v.findNameOwner(name)
	if owner == "" || (kind == jobfile.KindFeatures) == (ownerKind == jobfile.KindFeatures) {
		return nil
	}
	return refuseWith(wire.CodeConflict, "name: %s is already used by %s of kind %s, and a job of kind features "+
		"cannot share its name with another kind: choose another name", name, owner, ownerKind)
}

// findNameOwner describes the schedule with a name, or else the newest job. It returns empty strings if the name is unused.
func (v *View) findNameOwner(name string) (owner, kind string) {
	if s, ok := v.Schedule(nil, name); ok {
		return "a schedule", s.Kind
	}
	if jobs := v.JobsNamed(nil, name, 1); len(jobs) > 0 {
		return "job " + jobs[0].ID, jobs[0].Kind
	}
	return "", ""
}
