package state

import (
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// redact replaces text fields that contain the IDs of erased students.
func (t *tx) redact(r *wire.Redactions) {
	for _, j := range r.Jobs {
		editRecord(t, tableJobs, func(old *wire.Job) bool {
			old.Reason = j.Reason
			return old.Meta == j.Meta
		}, j.ID)
	}
	for _, s := range r.Stages {
		editRecord(t, tableStages, func(old *wire.Stage) bool {
			old.Reason = s.Reason
			old.Result = s.Result
			return old.Meta == s.Meta
		}, s.Job, s.Name)
	}
	for _, k := range r.Tasks {
		editRecord(t, tableTasks, func(old *wire.Task) bool {
			old.Reason = k.Reason
			old.Error = k.Error
			return old.Meta == k.Meta
		}, k.ID)
	}
	for _, k := range r.Results {
		editRecord(t, tableKept, func(old *wire.CachedResult) bool {
			old.Result = k.Result
			return old.Meta == k.Meta
		}, k.Key)
	}
	for _, a := range r.Alerts {
		editRecord(t, tableAlerts, func(old *wire.Alert) bool {
			old.Text = a.Text
			return old.Meta == a.Meta
		}, a.ID)
	}
}

// editRecord calls edit with a copy of a record, if it exists, and stores the copy if edit returns true.
func editRecord[T any](t *tx, table string, edit func(*T) bool, id ...any) {
	if old := firstRecord[T](t.Txn, table, "id", id...); old != nil {
		if changed := *old; edit(&changed) {
			t.put(table, &changed)
		}
	}
}

// replacePlans replaces the plan hash of each stage of a finished job with the hash of the redacted plan. The plan is
// part of the stage's cache key, so the cached result moves to the new key. Otherwise a run without new data would miss
// the cache and reread the plan's files, which may no longer exist.
func (t *tx) replacePlans(replaced map[string]string) {
	plans := mentionSet{}
	for plan := range replaced {
		plans.add(mentionPlan + plan)
	}
	t.unpackMentioning(plans)
	for _, old := range unpackedRecords[wire.Stage](t.Txn, tableStages) {
		if replaced[old.Plan] == "" || t.isReading(old) {
			continue
		}
		s := *old
		s.Plan = replaced[old.Plan]
		if s.Key != "" {
			_, keyed := t.resolver(s.Job).resolve(&s)
			s.Key = resultKey(&s, keyed)
		}
		t.put(tableStages, &s)
		if cached := firstRecord[wire.CachedResult](t.Txn, tableKept, "id", old.Key); cached != nil {
			moved := *cached
			moved.Key = s.Key
			must(0, t.Delete(tableKept, cached))
			t.put(tableKept, &moved)
		}
	}
}

// CachedResults lists the cached results of stages.
func (v *View) CachedResults() []*wire.CachedResult {
	return allRecords[wire.CachedResult](v, nil, tableKept, "id")
}

// LatestResults lists the latest result of each series, that is, of the successive runs of a stage (see Stage.Line).
func (v *View) LatestResults() []*wire.LatestResult {
	return allRecords[wire.LatestResult](v, nil, tableHeads, "id")
}

// ExtractionOf returns the hash of the extraction that a version's training data came from. The recorded argument is
// the hash in the version's signed manifest, which cannot change. If an erasure replaced that extraction, ExtractionOf
// returns the replacement, which it finds in the job that registered the version.
func (v *View) ExtractionOf(version *wire.ModelVersion, recorded string) string {
	for _, s := range v.Stages(nil, version.Job) {
		if current := s.Resolved["extraction"]; s.Kind == stagekind.Register && current != "" && current != wire.ErasedFile {
			return current
		}
	}
	return recorded
}
