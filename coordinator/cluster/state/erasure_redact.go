package state

import (
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// redact replaces text fields that contain the IDs of erased students. It skips a record whose Meta shows that it has
// changed since the leader read it. Each callback below edits a copy of the record, and its result decides whether
// editRecord stores that copy.
func (t *tx) redact(r *wire.Redactions) {
	for _, job := range r.Jobs {
		editRecord(t, tableJobs, func(stored *wire.Job) bool {
			stored.Reason = job.Reason
			return stored.Meta == job.Meta
		}, job.ID)
	}
	for _, stage := range r.Stages {
		editRecord(t, tableStages, func(stored *wire.Stage) bool {
			stored.Reason = stage.Reason
			stored.Result = stage.Result
			return stored.Meta == stage.Meta
		}, stage.Job, stage.Name)
	}
	for _, task := range r.Tasks {
		editRecord(t, tableTasks, func(stored *wire.Task) bool {
			stored.Reason = task.Reason
			stored.Error = task.Error
			return stored.Meta == task.Meta
		}, task.ID)
	}
	for _, cached := range r.Results {
		editRecord(t, tableCachedResults, func(stored *wire.CachedResult) bool {
			stored.Result = cached.Result
			return stored.Meta == cached.Meta
		}, cached.Key)
	}
	for _, alert := range r.Alerts {
		editRecord(t, tableAlerts, func(stored *wire.Alert) bool {
			stored.Text = alert.Text
			return stored.Meta == alert.Meta
		}, alert.ID)
	}
}

// editRecord calls edit with a copy of a record, if it exists, and stores the copy if edit returns true.
func editRecord[T any](t *tx, table string, edit func(*T) bool, id ...any) {
	old := firstRecord[T](t.Txn, table, "id", id...)
	if old == nil {
		return
	}
	changed := *old
	shouldStore := edit(&changed)
	if shouldStore {
		t.put(table, &changed)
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
		if replaced[old.Plan] == "" || t.belongsToUnfinishedJob(old) {
			continue
		}
		s := *old
		s.Plan = replaced[old.Plan]
		if s.Key != "" {
			_, keyed := t.resolver(s.Job).resolve(&s)
			s.Key = resultKey(&s, keyed)
		}
		t.put(tableStages, &s)
		if cached := firstRecord[wire.CachedResult](t.Txn, tableCachedResults, "id", old.Key); cached != nil {
			moved := *cached
			moved.Key = s.Key
			t.remove(tableCachedResults, cached)
			t.put(tableCachedResults, &moved)
		}
	}
}

// CachedResults lists the cached results of stages.
func (v *View) CachedResults() []*wire.CachedResult {
	return allRecords[wire.CachedResult](v, nil, tableCachedResults, "id")
}

// LatestResults lists the latest result of each series, that is, of the successive runs of a stage (see Stage.Line).
func (v *View) LatestResults() []*wire.LatestResult {
	return allRecords[wire.LatestResult](v, nil, tableLatestResults, "id")
}

// ExtractionOf returns the hash of the extraction that a version's training data came from. recorded is the hash in the
// version's signed manifest. The manifest cannot change, so that hash is stale once an erasure has replaced the
// extraction. ExtractionOf therefore prefers the input of the stage that registered the version, and falls back to
// recorded.
func (v *View) ExtractionOf(version *wire.ModelVersion, recorded string) string {
	for _, s := range v.Stages(nil, version.Job) {
		if s.Kind != stagekind.Register {
			continue
		}
		if current := s.Resolved["extraction"]; current != "" && current != wire.ErasedFile {
			return current
		}
	}
	return recorded
}
