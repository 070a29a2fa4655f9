package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// ServingVersion finds a model's deployed version, or else its production version.
func (v *View) ServingVersion(model string) (*wire.ModelVersion, bool) {
	var number int
	if m, ok := v.Model(nil, model); ok {
		number = m.Production
	}
	if d, ok := v.Deployment(nil, model); ok {
		number = cmp.Or(d.Base(), d.Next, number)
	}
	return v.Version(nil, model, number)
}

// CourseOf returns the course of a model's ServingVersion, or else of its newest version. hasVersion is false if the model has
// no versions except external ones.
func (v *View) CourseOf(model string) (course string, hasVersion bool) {
	if version, ok := v.ServingVersion(model); ok {
		return version.Course, true
	}
	for _, version := range slices.Backward(v.Versions(nil, model)) {
		if version.External == nil {
			return version.Course, true
		}
	}
	return "", false
}

// markSharedAttempts records that a model has received an attempt without a course. Sealed attempts are not in the state, so
// they cannot be searched later. The model's ModifyIndex stays, so that an answer never fails a user's conditional update.
func (t *tx) markSharedAttempts(model string) {
	m := t.model(model)
	if m == nil || m.HasSharedAttempts || t.level() < featurelevel.SharedHistories {
		return
	}
	marked := *m
	marked.HasSharedAttempts = true
	t.put(tableModels, &marked)
}

// markEarlierSharedAttempts assumes that the attempts from below featurelevel.SharedHistories may belong to any model without a
// course that was ever deployed.
func (t *tx) markEarlierSharedAttempts() {
	if attemptLog(t.Txn).Last == 0 {
		return
	}
	for _, d := range t.view().Deployments(nil) {
		if course, hasVersion := t.view().CourseOf(d.Model); hasVersion && course == "" {
			t.markSharedAttempts(d.Model)
		}
	}
}
