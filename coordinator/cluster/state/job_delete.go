package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
)

// kindImport is the kind of a job that only imports a dataset.
const kindImport = "import"

// deleteJobs deletes jobs and datasets, along with the records that only they needed. It checks for references when the
// command is applied, so a reference created after the leader's decision still prevents the deletion.
func (t *tx) deleteJobs(c wire.DeleteJobs) (string, *wire.Error) {
	if c.Surplus != nil {
		t.deleteSurplus(c.Surplus)
	}
	needed := neededJobs(t.Txn)
	jobs, err := t.deletableJobs(c, needed)
	if err != nil {
		return "", err
	}
	for _, id := range c.Datasets {
		if err := t.claimDataset(id, jobs, needed); err != nil {
			return "", err
		}
	}

	t.dropJobs(jobs, nil)
	for _, id := range c.Datasets {
		if d := t.dataset(id); d != nil { // dropJobs has deleted it if only those jobs used it
			t.remove(tableDatasets, d)
		}
	}
	return "", nil
}

// deletableJobs returns the jobs in c.Jobs that may be deleted, by ID. A job that is missing or must be kept is an error
// if a user named it. If a retention rule selected it (c.ByRule), it is skipped.
func (t *tx) deletableJobs(c wire.DeleteJobs, needed map[string]string) (map[string]*wire.Job, *wire.Error) {
	var sources map[string]bool
	if c.ByRule && len(c.Jobs) > 0 {
		sources = t.view().SourceJobs()
	}
	jobs := map[string]*wire.Job{}
	for _, id := range c.Jobs {
		j := t.job(id)
		if j == nil {
			if c.ByRule {
				continue
			}
			return nil, refuseWith(wire.CodeNotFound, "no job %s", id)
		}

		whyKeep := needed[id]
		if !j.Status.Final() {
			whyKeep = fmt.Sprintf("is %s: stop it first", j.Status)
		} else if c.ByRule && j.Marks.Starred {
			whyKeep = "has a star"
		}
		if whyKeep == "" && !sources[id] {
			jobs[id] = j
		} else if !c.ByRule {
			return nil, refuseWith(wire.CodeConflict, "job %s %s", id, whyKeep)
		}
	}
	return jobs, nil
}

// neededJobs returns the jobs that other records depend on, each with a human-readable reason.
func neededJobs(txn *memdb.Txn) map[string]string {
	needed := map[string]string{}
	for _, v := range listRecords[wire.ModelVersion](nil, txn, tableVersions, "id") {
		ref := fmt.Sprintf("%s@%d", v.Model, v.Version)
		for _, job := range evaluatingJobs(v) {
			needed[job] = "has evaluated model " + ref + ": delete that first"
		}
		needed[v.Job] = "has made model " + ref + ", which is reproduced from it: delete that first"
	}
	for _, d := range listRecords[wire.Deployment](nil, txn, tableDeployments, "id") {
		for _, job := range d.Jobs {
			needed[job] = "serves model " + d.Model
		}
	}
	for _, s := range listRecords[wire.Schedule](nil, txn, tableSchedules, "id") {
		needed[s.Run] = "is the newest run of schedule " + s.Name + ", which the next one builds on"
	}
	for _, b := range listRecords[wire.Backfill](nil, txn, tableBackfills, "id") {
		for _, job := range b.Active {
			needed[job] = "is a run of backfill " + b.ID + ", which has not counted it yet"
		}
	}
	return needed
}

// stageRefersTo reports whether a content hash is among a stage's inputs or outputs.
func stageRefersTo(s *wire.Stage, hash string) bool {
	for _, all := range []map[string]string{s.Outputs, s.Inputs, s.Resolved} {
		for _, value := range all {
			if value == hash {
				return true
			}
		}
	}
	return false
}

// maxListedJobs is the maximum number of jobs that an error message lists.
const maxListedJobs = 3

// claimDataset checks that a dataset can be deleted together with jobs. It returns an error if another job, a schedule
// or a backfill needs the dataset. needed is the result of neededJobs.
//
// A finished job that only imported the dataset does not block the deletion. claimDataset adds such a job to jobs, so
// that it is deleted too.
func (t *tx) claimDataset(id string, jobs map[string]*wire.Job, needed map[string]string) *wire.Error {
	if t.dataset(id) == nil {
		return refuseWith(wire.CodeNotFound, "no data set %s", id)
	}
	t.releaseFromFeeds(id)
	if model := t.view().modelFedWith(id); model != "" {
		return refuseWith(wire.CodeConflict, "dataset %s has the students' histories of model %s: run its pipeline on other data, or delete all its versions", id, model)
	}

	blockingJobs := map[string]bool{}
	for _, s := range listRecords[wire.Stage](nil, t.Txn, tableStages, "id") {
		if jobs[s.Job] != nil || !stageRefersTo(s, id) {
			continue
		}
		j := t.job(s.Job)
		isDeletableImport := j.Kind == kindImport && j.Status.Final() && needed[s.Job] == ""
		if isDeletableImport {
			jobs[s.Job] = j
		} else {
			blockingJobs[s.Job] = true
		}
	}
	if len(blockingJobs) > 0 {
		list := formatJobList(slices.Sorted(maps.Keys(blockingJobs)))
		return refuseWith(wire.CodeConflict, "data set %s is that of job %s: delete them first, or with it (--with-jobs)", id, list)
	}
	if why := t.reasonToKeepDataset(id); why != "" {
		return refuseWith(wire.CodeConflict, "data set %s %s", id, why)
	}
	return nil
}

// formatJobList lists up to maxListedJobs job IDs, followed by the number of the remaining IDs.
func formatJobList(ids []string) string {
	if len(ids) <= maxListedJobs {
		return strings.Join(ids, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(ids[:maxListedJobs], ", "), len(ids)-maxListedJobs)
}

// reasonToKeepDataset describes a model, schedule or backfill that needs a dataset, or returns "" if there is none.
func (t *tx) reasonToKeepDataset(id string) string {
	if model := t.view().modelFedWith(id); model != "" {
		return "has the students' histories of model " + model
	}
	for _, s := range listRecords[wire.Schedule](nil, t.Txn, tableSchedules, "id") {
		if strings.Contains(s.Spec, id) {
			return "is read by schedule " + s.Name
		}
	}
	for _, b := range listRecords[wire.Backfill](nil, t.Txn, tableBackfills, "id") {
		if strings.Contains(b.Spec, id) && !b.Status.Final() {
			return "is read by backfill " + b.ID
		}
	}
	for _, latest := range listRecords[wire.LatestResult](nil, t.Txn, tableLatestResults, "id") {
		lastRun := wire.Stage{Outputs: latest.Outputs, Resolved: latest.Inputs}
		_, pipeline, _ := strings.Cut(latest.Line, "/")
		if stageRefersTo(&lastRun, id) && t.schedule(pipeline) != nil {
			return "is what the next run of schedule " + pipeline + " builds on"
		}
	}
	return ""
}

// DatasetJobs returns the finished jobs that read or created a dataset.
func (v *View) DatasetJobs(id string) (jobs []string) {
	for s := range eachRecord[wire.Stage](v, tableStages, "id") {
		if stageRefersTo(s, id) && !slices.Contains(jobs, s.Job) {
			if j, ok := v.Job(nil, s.Job); ok && j.Status.Final() {
				jobs = append(jobs, s.Job)
			}
		}
	}
	return jobs
}
