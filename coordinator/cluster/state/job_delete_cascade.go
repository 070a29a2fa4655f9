package state

import (
	"strings"

	"cohort/coordinator/wire"

	"github.com/hashicorp/go-memdb"
)

// remaining is what the stages of the jobs that stay refer to.
type remaining struct {
	lines, keys, reused map[string]bool
	named               map[string]bool // data sets and feature sets in question → a stage names it
}

// dropJobs deletes jobs with their stages, and then what was kept for those alone.
func (t *tx) dropJobs(jobs map[string]*wire.Job) {
	if len(jobs) == 0 {
		return
	}
	inQuestion := map[string]bool{}
	for _, f := range listRecords[wire.FeatureSet](nil, t.Txn, tableFeatures, "id") {
		if jobs[f.Job] != nil || t.job(f.Job) == nil {
			inQuestion[f.ID] = false
		}
	}
	var made []string // data sets
	for _, s := range listRecords[wire.Stage](nil, t.Txn, tableStages, "id") {
		j := jobs[s.Job]
		if j == nil {
			continue
		}
		for _, hash := range s.Outputs {
			d := firstRecord[wire.Dataset](t.Txn, tableDatasets, "id", hash)
			if d != nil && j.Kind == kindImport && !d.Imported {
				imported := *d
				imported.Imported, imported.ModifyIndex = true, t.index
				t.put(tableDatasets, &imported)
			} else if d != nil {
				inQuestion[hash] = false
				made = append(made, hash)
			}
		}
	}
	r := t.remaining(jobs, inQuestion)
	for id, j := range jobs {
		t.dropStagesOf(id, r)
		must(0, t.Delete(tableJobs, j))
	}
	t.dropResults(r)
	for _, id := range made {
		d := firstRecord[wire.Dataset](t.Txn, tableDatasets, "id", id)
		if d != nil && !d.Imported && !r.named[id] && t.reasonToKeepDataset(id) == "" {
			must(0, t.Delete(tableDatasets, d))
		}
	}
}

// remaining reads the stages of all jobs but the given ones.
func (t *tx) remaining(dropped map[string]*wire.Job, inQuestion map[string]bool) remaining {
	r := remaining{map[string]bool{}, map[string]bool{}, map[string]bool{}, inQuestion}
	for _, s := range listRecords[wire.Stage](nil, t.Txn, tableStages, "id") {
		if dropped[s.Job] != nil {
			continue
		}
		r.lines[s.Line], r.keys[s.Key], r.reused[s.Reused] = true, true, true
		for _, all := range []map[string]string{s.Outputs, s.Inputs, s.Resolved} {
			for _, value := range all {
				if _, ok := inQuestion[value]; ok {
					inQuestion[value] = true
				}
			}
		}
	}
	return r
}

// dropStagesOf deletes a job's stages. The epochs of one whose result another job has reused stay,
// since they are shown as that job's.
func (t *tx) dropStagesOf(job string, r remaining) {
	stages := t.stages(job)
	var kept []*wire.StageEpochs
	for _, s := range stages {
		if e := firstRecord[wire.StageEpochs](t.Txn, tableEpochs, "id", s.Job, s.Name); e != nil && r.reused[s.Job+"/"+s.Name] {
			kept = append(kept, e)
		}
	}
	t.dropStages(stages)
	for _, e := range kept {
		t.put(tableEpochs, e)
	}
}

// dropResults deletes the records of results whose job is gone, unless a stage that stays would have
// the same result, or goes on from it.
func (t *tx) dropResults(r remaining) {
	gone := func(job string) bool { return t.job(job) == nil }
	deleteRecords(t.Txn, tableKept, func(k *wire.CachedResult) bool { return gone(k.Job) && !r.keys[k.Key] })
	deleteRecords(t.Txn, tableHeads, func(h *wire.LatestResult) bool { return gone(h.Job) && !r.lines[h.Line] })
	deleteRecords(t.Txn, tableFeatures, func(f *wire.FeatureSet) bool { return gone(f.Job) && !r.named[f.ID] })
	deleteRecords(t.Txn, tableEpochs, func(e *wire.StageEpochs) bool { return gone(e.Job) && !r.reused[e.Job+"/"+e.Stage] })
	deleteRecords(t.Txn, tableEvaluations, func(e *wire.Evaluation) bool {
		job, _, _ := strings.Cut(e.ID, "/")
		return gone(job)
	})
}

// deleteRecords deletes the records of a table that drop chooses.
func deleteRecords[T any](txn *memdb.Txn, table string, drop func(*T) bool) {
	for _, r := range listRecords[T](nil, txn, table, "id") {
		if drop(r) {
			must(0, txn.Delete(table, r))
		}
	}
}
