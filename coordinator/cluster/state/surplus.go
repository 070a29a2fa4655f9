package state

import (
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// JobFile is the stored job file of a pipeline.
type JobFile struct {
	Text, Hash string
	Scheduled  bool // the file belongs to a stored schedule
	// RegisterOnly means that the file belongs to a register-only job.
	RegisterOnly bool
}

// CurrentJobFile returns the job file of a pipeline's schedule or, without a schedule, of its newest run. It returns the
// zero value if the newest job is the retry of an earlier run, whose file may be outdated.
func (v *View) CurrentJobFile(pipeline string) JobFile {
	if s, ok := v.Schedule(nil, pipeline); ok {
		return JobFile{Text: s.Spec, Hash: s.SpecHash, Scheduled: true}
	}
	runs := v.JobsNamed(nil, pipeline, 0)
	if len(runs) == 0 || runs[0].Schedule != "" { // deleting a schedule withdraws its file
		return JobFile{}
	}
	for _, earlier := range runs[1:] {
		if earlier.At > runs[0].At {
			return JobFile{}
		}
	}
	return JobFile{Text: runs[0].Spec, Hash: runs[0].SpecHash, RegisterOnly: runs[0].RegisterOnly}
}

// deleteSurplus deletes the listed versions and jobs that nothing needs. The leader selects them without that check.
func (t *tx) deleteSurplus(c *wire.Surplus) {
	if t.level() < featurelevel.VersionLimits {
		return
	}
	for pipeline, hash := range c.JobFiles {
		if t.view().CurrentJobFile(pipeline).Hash != hash {
			return
		}
	}
	p := t.findProtected(c)
	for _, ref := range c.Versions {
		if v := t.version(ref.Model, ref.Version); v != nil && !p.keepsVersion(v) {
			t.removeVersion(v, "register.keep")
			t.keepOnlyCounts(v)
		}
	}

	jobs, _ := t.deletableJobs(wire.DeleteJobs{Jobs: c.Jobs, ByRule: true}, neededJobs(t.Txn)) // never fails with ByRule
	for id := range p.jobs {
		delete(jobs, id)
	}
	t.dropJobs(jobs, t.inputDatasets(jobs))
}

// inputDatasets returns the datasets that the jobs have read. The job that created such a dataset may be gone: the
// retraining after an erasure outlives the run whose data it reads.
func (t *tx) inputDatasets(jobs map[string]*wire.Job) (ids []string) {
	for id := range jobs {
		for _, s := range t.stages(id) {
			for _, hash := range s.Resolved {
				if t.dataset(hash) != nil {
					ids = append(ids, hash)
				}
			}
		}
	}
	return ids
}
