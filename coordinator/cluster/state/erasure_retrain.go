package state

import (
	"fmt"
	"math"
	"slices"

	"cohort/coordinator/wire"
)

// retrainModel submits a job that retrains a model on a version's remaining data. It rejects the command if the version
// has changed since c.CheckIndex, or if another job is already retraining the model.
func (t *tx) retrainModel(c wire.RetrainModel) (string, *wire.Error) {
	v := t.version(c.Model, c.Version)
	switch {
	case v == nil:
		return "", refuseUnknownVersion(c.Model, c.Version)
	case v.Remaining == nil || v.ModifyIndex != c.CheckIndex:
		return "", refuseChanged(fmt.Sprintf("the remaining training data of version %d of model %s", c.Version, c.Model), "")
	}
	if open := retrainingJob(t, c.Model); open != "" {
		return "", refuseWith(wire.CodeConflict, "job %s is already retraining model %s", open, c.Model)
	}
	id, err := t.newJob(clusterOwner, c.Job, c.Stages)
	if err != nil {
		return "", err
	}
	t.putVersion(*v, func(v *wire.ModelVersion) {
		r := *v.Remaining
		r.Job = id
		v.Remaining = &r
	})
	return id, nil
}

// retrainingJob returns the ID of the model's unfinished retraining job, or "" if there is none.
func retrainingJob(t *tx, model string) string {
	for _, v := range listRecords[wire.ModelVersion](nil, t.Txn, tableVersions, "id") {
		if v.Model != model || v.Remaining == nil || v.Remaining.Job == "" {
			continue
		}
		if j := t.job(v.Remaining.Job); j != nil && !j.Status.Final() {
			return j.ID
		}
	}
	return ""
}

// RemainingAfter returns a version's remaining data with the students and the deadline that result from an erasure pass.
func (v *View) RemainingAfter(version *wire.ModelVersion, learned wire.LearnedVersion) *wire.RemainingData {
	if version.Remaining == nil {
		return v.addLearnedFrom(learned.Remaining, learned.Students)
	}
	if len(version.Remaining.Students) == 0 { // the students are unknown, and adding some would make the list look complete
		return version.Remaining
	}
	return v.addLearnedFrom(version.Remaining, learned.Students)
}

// addLearnedFrom returns a copy of r whose Students field also lists the given students. That field holds the erased
// students that the version was trained on. It returns r itself if r is nil or there are no students to add.
func (v *View) addLearnedFrom(r *wire.RemainingData, students []string) *wire.RemainingData {
	if r == nil || len(students) == 0 {
		return r
	}
	added := *r
	added.Students = slices.Concat(r.Students, students)
	slices.Sort(added.Students)
	added.Students = slices.Compact(added.Students)
	added.Deadline = v.earliestDeadline(added.Students)
	return &added
}

// earliestDeadline returns the earliest deadline of one or more erasure records, or 0 if a record has none.
func (v *View) earliestDeadline(records []string) int64 {
	earliest := int64(math.MaxInt64)
	for _, id := range records {
		student := firstRecord[wire.ForgottenStudent](v.txn, tableForgotten, "id", id)
		if student == nil || student.Deadline == 0 {
			return 0
		}
		earliest = min(earliest, student.Deadline)
	}
	return earliest
}

// putErasures stores erasure certificates.
func (t *tx) putErasures(c wire.PutErasures) (string, *wire.Error) {
	for _, e := range c.Erasures {
		e.CreateIndex = t.index
		e.ModifyIndex = t.index
		t.put(tableErasures, &e)
	}
	return "", nil
}

// Erasure returns an erased student's certificate. It returns false if there is none, or if the certificate is for an
// earlier erasure.
func (v *View) Erasure(w *Watch, student *wire.ForgottenStudent) (*wire.StudentErasure, bool) {
	e, ok := getRecord[wire.StudentErasure](v, w, tableErasures, student.ID)
	return e, ok && e.Erased == student.Erased && student.Erased != 0
}
