package retention

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// parsedFiles caches job files by their text.
type parsedFiles map[string]*jobfile.Spec

// parse returns the settings of a stored job file. An invalid file has none, so it causes no deletion.
func (files parsedFiles) parse(text string) *jobfile.Spec {
	if files[text] == nil {
		spec, _, err := expand.ParseStored(&wire.Job{Spec: text})
		if err != nil {
			spec = jobfile.Spec{}
		}
		files[text] = &spec
	}
	return files[text]
}

// limitedPipeline is a pipeline whose current job file sets register.keep.
type limitedPipeline struct {
	view  *state.View
	files parsedFiles
	file  state.JobFile
	name  string
	model string
	keep  int
}

// limitedPipelines returns the pipelines that have a limit, ordered by name.
func limitedPipelines(v *state.View, files parsedFiles) (all []limitedPipeline) {
	names := map[string]bool{}
	for _, j := range v.Jobs(nil, 0) {
		if j.Kind == "pipeline" {
			names[j.Name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		file := v.CurrentJobFile(name)
		spec := files.parse(file.Text)
		isBorrowed := spec.Name != name // retrainings and reproductions have the file of the original job
		lostSchedule := spec.Schedule.Cron != "" && !file.Scheduled
		if spec.Register.Keep > 0 && !isBorrowed && !lostSchedule {
			all = append(all, limitedPipeline{view: v, files: files, file: file, name: name, model: spec.Register.Model, keep: spec.Register.Keep})
		}
	}
	return all
}

// owns reports whether a job has run this pipeline for its current model, or has retrained one of its versions. The
// limit of a register-only job covers only register-only jobs, so that it deletes no target of a rollback that others have trained.
func (p limitedPipeline) owns(j *wire.Job) bool {
	if p.file.RegisterOnly && !j.RegisterOnly {
		return false
	}
	spec := p.files.parse(j.Spec)
	return spec.Name == p.name && spec.Register.Model == p.model
}

// counts reports whether a job of the pipeline counts towards the limit. A schedule's backfills and experiments do not, so
// that a series of experiments cannot displace the regular versions.
func (p limitedPipeline) counts(j *wire.Job) bool {
	if !p.file.Scheduled || j.Name == wire.RetrainingName(p.model) {
		return true
	}
	return p.view.IsRegularRun(j)
}

// oldVersions returns the pipeline's surplus versions, oldest first. The p.keep places go to the newest versions that a
// rollback can return to, and then to the newest other versions that count. A version that does not count stays until
// p.keep newer versions do.
func (p limitedPipeline) oldVersions() (old []*wire.ModelVersion) {
	owned := slices.DeleteFunc(p.view.Versions(nil, p.model), func(version *wire.ModelVersion) bool {
		j, ok := p.view.Job(nil, version.Job)
		return !ok || version.Starter || !p.owns(j)
	})
	kept := p.lastInProduction(owned)
	newer := 0
	for _, version := range slices.Backward(owned) {
		j, _ := p.view.Job(nil, version.Job)
		isRecentExtra := !p.counts(j) && newer < p.keep
		if p.counts(j) {
			newer++
			if len(kept) < p.keep {
				kept[version.Version] = true
			}
		}
		if !kept[version.Version] && !isRecentExtra {
			old = append(old, version)
		}
	}
	slices.Reverse(old)
	return old
}

// lastInProduction selects up to p.keep of the versions that were last in production, and neither rolled back nor retired.
func (p limitedPipeline) lastInProduction(versions []*wire.ModelVersion) map[int]bool {
	selected := map[int]bool{}
	past := wire.Replay(p.view.History(nil, p.model)).Past
	for _, n := range slices.Backward(past) {
		isUsable := func(v *wire.ModelVersion) bool { return v.Version == n && !v.IsRetired() }
		if len(selected) < p.keep && slices.ContainsFunc(versions, isUsable) {
			selected[n] = true
		}
	}
	return selected
}

// oldRuns returns the pipeline's jobs that precede the newest p.keep finished jobs that count.
func (p limitedPipeline) oldRuns() (old []*wire.Job) {
	jobs := slices.Concat(p.view.JobsNamed(nil, p.name, 0), p.view.JobsNamed(nil, wire.RetrainingName(p.model), 0))
	slices.SortFunc(jobs, func(a, b *wire.Job) int { return cmp.Compare(b.CreateIndex, a.CreateIndex) })
	newer := 0
	for _, j := range jobs {
		switch {
		case !p.owns(j):
		case newer == p.keep:
			old = append(old, j)
		case j.Status.Final() && p.counts(j):
			newer++
		}
	}
	return old
}

// jobsOfDeletedVersions returns the jobs that have served or reproduced the model's deleted versions. It checks more than
// the names, because a user's job may have any name.
func (p limitedPipeline) jobsOfDeletedVersions() (jobs []*wire.Job) {
	for _, c := range p.view.History(nil, p.model) {
		if c.What != wire.ChangeDeleted {
			continue
		}
		for _, j := range p.view.JobsNamed(nil, wire.ServeName(p.model, c.Version), 0) {
			if j.Kind == string(stagekind.Serve) {
				jobs = append(jobs, j)
			}
		}
		for _, j := range p.view.JobsNamed(nil, wire.ReproductionName(p.model, c.Version), 0) {
			if p.owns(j) {
				jobs = append(jobs, j)
			}
		}
	}
	return jobs
}

// scoredVersions returns the versions with which the next runs of the schedules would compute scores.
func scoredVersions(v *state.View, files parsedFiles) map[wire.VersionRef]bool {
	scored := map[wire.VersionRef]bool{}
	for _, s := range v.Schedules(nil) {
		settings := expand.ScoreSettings(*files.parse(s.Spec))
		if version, ok := v.ScoredVersion(settings); ok {
			scored[wire.VersionRef{Model: version.Model, Version: version.Version}] = true
		}
	}
	return scored
}
