package state

import (
	"strings"

	"cohort/coordinator/wire"
)

// survivingMentions is the set of files and records that the surviving jobs refer to. Its keys come from mentionsOf.
type survivingMentions map[string]bool

// dropJobs deletes jobs and their stages, and then the records that only those jobs needed. inputs lists further
// datasets to delete if nothing else refers to them.
func (t *tx) dropJobs(jobs map[string]*wire.Job, inputs []string) {
	if len(jobs) == 0 {
		return
	}
	for id := range jobs {
		t.unpackJob(id)
	}

	// The jobs' feature sets and datasets are deleted too, unless a surviving job refers to them.
	candidates := map[string]bool{}
	for _, features := range listRecords[wire.FeatureSet](nil, t.Txn, tableFeatures, "id") {
		if jobs[features.Job] != nil || t.job(features.Job) == nil {
			candidates[features.ID] = true
		}
	}
	datasets := append(t.releaseDatasets(jobs), inputs...)
	for _, id := range datasets {
		candidates[id] = true
	}
	surviving := t.findSurvivingMentions(jobs, candidates)

	for id, j := range jobs {
		t.dropStagesOf(id, surviving)
		t.remove(tableJobs, j)
	}
	t.dropResults(surviving)
	for _, id := range datasets {
		d := t.dataset(id)
		if d == nil || d.Imported || surviving[mentionFile+id] {
			continue
		}
		if t.reasonToKeepDataset(id) == "" {
			t.remove(tableDatasets, d)
		}
	}
}

// releaseDatasets returns the IDs of the datasets that the jobs created, as candidates for deletion. The dataset of an
// import job must outlive the job, so releaseDatasets marks it as imported, which keeps dropJobs from deleting it. The
// jobs must already be unpacked.
func (t *tx) releaseDatasets(jobs map[string]*wire.Job) (ids []string) {
	for _, s := range unpackedRecords[wire.Stage](t.Txn, tableStages) {
		j := jobs[s.Job]
		if j == nil {
			continue
		}
		for _, hash := range s.Outputs {
			d := t.dataset(hash)
			if d == nil {
				continue
			}
			if j.Kind == kindImport && !d.Imported {
				imported := *d
				imported.Imported = true
				imported.ModifyIndex = t.index
				t.put(tableDatasets, &imported)
			} else {
				ids = append(ids, hash)
			}
		}
	}
	return ids
}

// findSurvivingMentions collects the references (see mentionsOf) of all jobs except the dropped jobs, which must
// already be unpacked. files holds the IDs of the datasets and feature sets that are candidates for deletion.
//
// The result is complete only for the references that could prevent a deletion (see blockingMentions). To save time, a
// packed job is decompressed only if it may have such a reference that has not been found yet.
func (t *tx) findSurvivingMentions(dropped map[string]*wire.Job, files map[string]bool) survivingMentions {
	surviving := survivingMentions{}
	notFoundYet := t.blockingMentions(files)
	add := func(s *wire.Stage) {
		for _, mention := range mentionsOf(s) {
			surviving[mention] = true
			notFoundYet.remove(mention)
		}
	}
	for _, s := range unpackedRecords[wire.Stage](t.Txn, tableStages) {
		if dropped[s.Job] == nil {
			add(s)
		}
	}
	for _, p := range unpackedRecords[packedJob](t.Txn, tablePacked) {
		if p.mayMention(notFoundYet) {
			for _, s := range t.stages(p.job) {
				add(s)
			}
		}
	}
	return surviving
}

// blockingMentions returns the references (see mentionsOf) that would prevent a deletion if a surviving stage had them.
// There is one reference for each of the given files, and one for each unpacked cached result, latest result and epochs
// record.
func (t *tx) blockingMentions(files map[string]bool) mentionSet {
	set := mentionSet{}
	for id := range files {
		set.add(mentionFile + id)
	}
	for _, cached := range unpackedRecords[wire.CachedResult](t.Txn, tableCachedResults) {
		set.add(mentionKey + cached.Key)
	}
	for _, latest := range unpackedRecords[wire.LatestResult](t.Txn, tableLatestResults) {
		set.add(mentionLine + latest.Line)
	}
	for _, e := range unpackedRecords[wire.StageEpochs](t.Txn, tableEpochs) {
		set.add(mentionReused + e.Job + "/" + e.Stage)
	}
	return set
}

// dropStagesOf deletes a job's stages. If another job reused a stage's result, the stage's epochs are kept, because
// that job displays them.
func (t *tx) dropStagesOf(job string, surviving survivingMentions) {
	stages := t.stages(job)
	var keptEpochs []*wire.StageEpochs
	for _, s := range stages {
		epochs := firstRecord[wire.StageEpochs](t.Txn, tableEpochs, "id", s.Job, s.Name)
		isReused := surviving[mentionReused+s.Job+"/"+s.Name]
		if epochs != nil && isReused {
			keptEpochs = append(keptEpochs, epochs)
		}
	}
	t.dropStages(stages) // also deletes their epochs
	for _, epochs := range keptEpochs {
		t.put(tableEpochs, epochs)
	}
}

// dropResults deletes the result records of deleted jobs, unless a remaining stage has the same result or builds on it.
func (t *tx) dropResults(surviving survivingMentions) {
	isDeleted := func(job string) bool { return t.job(job) == nil }
	deleteRecords(t, tableCachedResults, func(cached *wire.CachedResult) bool {
		return isDeleted(cached.Job) && !surviving[mentionKey+cached.Key]
	})
	deleteRecords(t, tableLatestResults, func(latest *wire.LatestResult) bool {
		if isAnswerSet(latest) { // it may be the only copy, so it stays as long as the pipeline has a job
			return len(t.view().JobsNamed(nil, pipelineOfAnswers(latest.Line), 1)) == 0
		}
		return isDeleted(latest.Job) && !surviving[mentionLine+latest.Line]
	})
	deleteRecords(t, tableFeatures, func(f *wire.FeatureSet) bool {
		return isDeleted(f.Job) && !surviving[mentionFile+f.ID]
	})
	deleteRecords(t, tableEpochs, func(e *wire.StageEpochs) bool {
		return isDeleted(e.Job) && !surviving[mentionReused+e.Job+"/"+e.Stage]
	})
	deleteRecords(t, tableEvaluations, func(e *wire.Evaluation) bool {
		job, _, _ := strings.Cut(e.ID, "/")
		return isDeleted(job)
	})
}

// deleteRecords deletes the records of a table for which drop returns true. It skips packed records, since their jobs
// still exist.
func deleteRecords[T any](t *tx, table string, drop func(*T) bool) {
	for _, r := range unpackedRecords[T](t.Txn, table) {
		if drop(r) {
			t.remove(table, r)
		}
	}
}
