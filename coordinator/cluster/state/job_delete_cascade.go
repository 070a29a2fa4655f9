package state

import (
	"strings"

	"cohort/coordinator/wire"
)

// remaining is the set of files and records that the surviving jobs refer to. Its keys come from mentionsOf.
type remaining map[string]bool

// dropJobs deletes jobs and their stages, and then the records that only those jobs needed.
func (t *tx) dropJobs(jobs map[string]*wire.Job) {
	if len(jobs) == 0 {
		return
	}
	for id := range jobs {
		t.unpackJob(id)
	}
	inQuestion := map[string]bool{}
	for _, f := range listRecords[wire.FeatureSet](nil, t.Txn, tableFeatures, "id") {
		if jobs[f.Job] != nil || t.job(f.Job) == nil {
			inQuestion[f.ID] = true
		}
	}
	var made []string // datasets that the jobs created
	for _, s := range unpackedRecords[wire.Stage](t.Txn, tableStages) {
		j := jobs[s.Job]
		if j == nil {
			continue
		}
		for _, hash := range s.Outputs {
			d := firstRecord[wire.Dataset](t.Txn, tableDatasets, "id", hash)
			if d != nil && j.Kind == kindImport && !d.Imported {
				imported := *d
				imported.Imported = true
				imported.ModifyIndex = t.index
				t.put(tableDatasets, &imported)
			} else if d != nil {
				inQuestion[hash] = true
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
		if d != nil && !d.Imported && !r[mentionFile+id] && t.reasonToKeepDataset(id) == "" {
			must(0, t.Delete(tableDatasets, d))
		}
	}
}

// remaining collects the references (see mentionsOf) of all jobs except the dropped jobs, which must already be
// unpacked. To save time, it decompresses a packed job only if the job may have a reference that could prevent a
// deletion and that has not been found yet.
func (t *tx) remaining(dropped map[string]*wire.Job, files map[string]bool) remaining {
	r := remaining{}
	open := t.mentionsInQuestion(files)
	add := func(s *wire.Stage) {
		for _, m := range mentionsOf(s) {
			r[m] = true
			open.remove(m)
		}
	}
	for _, s := range unpackedRecords[wire.Stage](t.Txn, tableStages) {
		if dropped[s.Job] == nil {
			add(s)
		}
	}
	for _, p := range unpackedRecords[packedJob](t.Txn, tablePacked) {
		if p.mayMention(open) {
			for _, s := range t.stages(p.job) {
				add(s)
			}
		}
	}
	return r
}

// mentionsInQuestion returns the references (see mentionsOf) that would prevent a deletion if a surviving stage had
// them. They refer to the given files, and to the unpacked result records that dropResults could delete.
func (t *tx) mentionsInQuestion(files map[string]bool) mentionSet {
	set := mentionSet{}
	for id := range files {
		set.add(mentionFile + id)
	}
	for _, k := range unpackedRecords[wire.CachedResult](t.Txn, tableKept) {
		set.add(mentionKey + k.Key)
	}
	for _, h := range unpackedRecords[wire.LatestResult](t.Txn, tableHeads) {
		set.add(mentionLine + h.Line)
	}
	for _, e := range unpackedRecords[wire.StageEpochs](t.Txn, tableEpochs) {
		set.add(mentionReused + e.Job + "/" + e.Stage)
	}
	return set
}

// dropStagesOf deletes a job's stages. If another job reused a stage's result, the stage's epochs are kept, because
// that job displays them.
func (t *tx) dropStagesOf(job string, r remaining) {
	stages := t.stages(job)
	var kept []*wire.StageEpochs
	for _, s := range stages {
		if e := firstRecord[wire.StageEpochs](t.Txn, tableEpochs, "id", s.Job, s.Name); e != nil && r[mentionReused+s.Job+"/"+s.Name] {
			kept = append(kept, e)
		}
	}
	t.dropStages(stages)
	for _, e := range kept {
		t.put(tableEpochs, e)
	}
}

// dropResults deletes the result records of deleted jobs, unless a remaining stage has the same result or builds on it.
func (t *tx) dropResults(r remaining) {
	gone := func(job string) bool { return t.job(job) == nil }
	deleteRecords(t, tableKept, func(k *wire.CachedResult) bool { return gone(k.Job) && !r[mentionKey+k.Key] })
	deleteRecords(t, tableHeads, func(h *wire.LatestResult) bool { return gone(h.Job) && !r[mentionLine+h.Line] })
	deleteRecords(t, tableFeatures, func(f *wire.FeatureSet) bool { return gone(f.Job) && !r[mentionFile+f.ID] })
	deleteRecords(t, tableEpochs, func(e *wire.StageEpochs) bool { return gone(e.Job) && !r[mentionReused+e.Job+"/"+e.Stage] })
	deleteRecords(t, tableEvaluations, func(e *wire.Evaluation) bool {
		job, _, _ := strings.Cut(e.ID, "/")
		return gone(job)
	})
}

// deleteRecords deletes the records of a table for which drop returns true. It skips packed records, since their jobs
// still exist.
func deleteRecords[T any](t *tx, table string, drop func(*T) bool) {
	for _, r := range unpackedRecords[T](t.Txn, table) {
		if drop(r) {
			must(0, t.Delete(table, r))
		}
	}
}
