package state

import (
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// protected holds the records that register.keep must not delete, although a user may delete them. reasonToKeep and
// neededJobs cover the records that nobody may delete.
type protected struct {
	t           *tx
	jobs        map[string]bool
	versions    map[wire.VersionRef]bool
	manifests   map[string]bool
	uncertified []*wire.ForgottenStudent // erasures that have no certificate yet
}

// findProtected collects the protected records of the pipelines and models in c.
func (t *tx) findProtected(c *wire.Surplus) *protected {
	p := &protected{t: t, jobs: map[string]bool{}, versions: map[wire.VersionRef]bool{}, manifests: map[string]bool{}}
	for _, latest := range listRecords[wire.LatestResult](nil, t.Txn, tableLatestResults, "id") {
		p.jobs[latest.Job] = true // a source's newest extraction, the drift baseline and the newest features
	}
	for _, j := range t.view().OpenJobs() {
		for _, s := range t.stages(j.ID) {
			p.addUsedBy(s)
		}
	}
	for pipeline := range c.JobFiles {
		for _, id := range t.view().newestReadingJobs(pipeline) {
			p.jobs[id] = true
		}
		p.addLastSuccesses(pipeline)
		p.addOpenBackfills(pipeline)
	}
	models := map[string]bool{}
	for _, ref := range c.Versions {
		models[ref.Model] = true
	}
	for model := range models {
		p.addRollbackTargets(model)
		p.addCourseChanges(model)
	}
	p.addErasures()
	return p
}

func (p *protected) addVersion(model string, n int) {
	p.versions[wire.VersionRef{Model: model, Version: n}] = true
}

// addUsedBy protects the versions and jobs that a stage uses or will use.
func (p *protected) addUsedBy(s *wire.Stage) {
	for _, files := range []map[string]string{s.Inputs, s.Resolved, s.Outputs} {
		p.manifests[files["manifest"]] = true
	}
	for name, value := range s.Inputs {
		if model, ok := strings.CutPrefix(value, wire.ModelInput); ok {
			p.addVersion(model, p.t.baselineVersion(model, s.Resolved[name]))
		}
	}
	if job, _, ok := strings.Cut(s.Reused, "/"); ok {
		p.jobs[job] = true
	}
	var settings wire.ScoreSettings
	if s.Kind != stagekind.Score || json.Unmarshal(s.Settings, &settings) != nil {
		return
	}
	if v, ok := p.t.view().ScoredVersion(settings); ok {
		p.addVersion(v.Model, v.Version)
	}
}

// addLastSuccesses protects a pipeline's newest successful run, and the newest successful run that did not skip its
// registration. A run without new data reuses their results, but never those of a backfill.
func (p *protected) addLastSuccesses(pipeline string) {
	isNewest := true
	for _, j := range p.t.view().JobsNamed(nil, pipeline, 0) {
		if j.Status != wire.Done || p.t.view().IsBackfillRun(j) {
			continue
		}
		register := p.t.stage(j.ID, registerStage)
		hasRegistered := register != nil && register.Status == wire.Done && register.Reused == ""
		if !isNewest && !hasRegistered {
			continue
		}
		isNewest = false
		p.jobs[j.ID] = true
		if register != nil {
			p.addUsedBy(register)
		}
		if hasRegistered {
			return
		}
	}
}

// addOpenBackfills protects the runs and versions of a pipeline's unfinished backfills.
func (p *protected) addOpenBackfills(pipeline string) {
	for _, b := range p.t.view().Backfills(nil, pipeline) {
		if b.Status.Final() {
			continue
		}
		for _, j := range p.t.view().JobsNamed(nil, pipeline, 0) {
			register := p.t.stage(j.ID, registerStage)
			if register != nil && strings.HasPrefix(j.ID, b.ID+"-") {
				p.jobs[j.ID] = true
				p.addUsedBy(register)
			}
		}
	}
}

// addRollbackTargets protects the targets of a deployment's plain rollback. They differ from the registry's target if the
// serving version is not in production.
func (p *protected) addRollbackTargets(model string) {
	if d := p.t.deployment(model); d != nil && d.Base() != 0 {
		p.addVersion(model, d.Previous)
		p.addVersion(model, p.t.view().VersionBeforeServing(d))
	}
}

// addCourseChanges protects the oldest version with each course setting, if the model's settings have changed.
// inheritanceOf derives from those versions which wrong-key resolutions apply.
func (p *protected) addCourseChanges(model string) {
	oldest := map[wire.CourseSettings]int{}
	for _, v := range slices.Backward(p.t.view().Versions(nil, model)) {
		if v.External == nil {
			oldest[v.CourseSettings] = v.Version
		}
	}
	if len(oldest) == 1 {
		return
	}
	for _, n := range oldest {
		p.addVersion(model, n)
	}
}

// addErasures protects the records that erasures in progress need.
func (p *protected) addErasures() {
	view := p.t.view()
	p.uncertified = view.ErasureSummary(nil).Uncertified
	for _, v := range view.AllVersions() {
		if v.Remaining != nil && v.HasWeights() { // without its job, a failed retraining would start again
			p.jobs[v.Remaining.Job] = true
			p.addVersion(v.Model, v.Version)
		}
	}
}

// keepsVersion reports whether a version must stay.
func (p *protected) keepsVersion(v *wire.ModelVersion) bool {
	m := p.t.model(v.Model)
	switch {
	case v.Starter || v.External != nil || v.Version == m.LastTrained() || p.t.reasonToKeep(m, v) != "":
		return true
	case p.versions[wire.VersionRef{Model: v.Model, Version: v.Version}] || p.manifests[v.Manifest]:
		return true
	}
	return p.hasOpenOrStarredJob(v) || p.awaitsCertificate(v)
}

func (p *protected) hasOpenOrStarredJob(v *wire.ModelVersion) bool {
	ids := append(evaluatingJobs(v), v.Job)
	if v.Remaining != nil {
		ids = append(ids, v.Remaining.Job)
	}
	return slices.ContainsFunc(ids, func(id string) bool {
		j := p.t.job(id)
		return j != nil && (!j.Status.Final() || j.Marks.Starred)
	})
}

// awaitsCertificate reports whether a future certificate may have to list a version. Until an erasure has searched all
// files, any version may turn out to have been trained on the student.
func (p *protected) awaitsCertificate(v *wire.ModelVersion) bool {
	return slices.ContainsFunc(p.uncertified, func(s *wire.ForgottenStudent) bool { return s.Erased == 0 || v.HasLearned(s) })
}
