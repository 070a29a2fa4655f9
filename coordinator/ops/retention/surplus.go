package retention

import (
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// surplus lists the versions and jobs that exceed the register.keep of their pipelines.
type surplus struct {
	jobFiles map[string]string // see wire.Surplus
	versions []wire.DeletedVersion
	jobs     []wire.DeletedJob
}

// findSurplus returns the candidates for deletion. It includes records that are still needed, which Apply skips.
func findSurplus(v *state.View, grace time.Duration, now time.Time) surplus {
	found := surplus{jobFiles: map[string]string{}}
	files := parsedFiles{}
	scored := scoredVersions(v, files)
	isListed := map[string]bool{} // by job ID, because several pipelines may share a model
	for _, p := range limitedPipelines(v, files) {
		found.jobFiles[p.name] = p.file.Hash
		why := fmt.Sprintf("pipeline %s has register.keep: %d", p.name, p.keep)
		for _, version := range p.oldVersions() {
			ref := wire.VersionRef{Model: version.Model, Version: version.Version}
			producer, _ := v.Job(nil, version.Job)
			if !scored[ref] && ageOf(v, producer, now) >= grace {
				found.versions = append(found.versions, wire.DeletedVersion{VersionRef: ref, Created: version.Created, Why: why})
			}
		}
		for _, j := range slices.Concat(p.oldRuns(), p.jobsOfDeletedVersions()) {
			if j.Status.Final() && ageOf(v, j, now) >= grace && !isListed[j.ID] {
				isListed[j.ID] = true
				found.jobs = append(found.jobs, wire.DeletedJob{ID: j.ID, Name: j.Name, Ended: j.Ended, Why: why})
			}
		}
	}
	return found
}

// omitSurvivors removes the records that still exist in a state from the lists.
func (s *surplus) omitSurvivors(after *state.View) {
	s.versions = slices.DeleteFunc(s.versions, func(v wire.DeletedVersion) bool {
		_, exists := after.Version(nil, v.Model, v.Version)
		return exists
	})
	s.jobs = slices.DeleteFunc(s.jobs, func(j wire.DeletedJob) bool {
		_, exists := after.Job(nil, j.ID)
		return exists
	})
}

// omitJobs removes the jobs that another rule deletes from the list.
func (s *surplus) omitJobs(jobs []wire.DeletedJob) {
	omitted := map[string]bool{}
	for _, j := range jobs {
		omitted[j.ID] = true
	}
	s.jobs = slices.DeleteFunc(s.jobs, func(j wire.DeletedJob) bool { return omitted[j.ID] })
}

// commands returns the commands that delete the records. The versions come first, because they need their jobs.
func (s *surplus) commands() (all []wire.DeleteJobs) {
	for page := range slices.Chunk(s.versions, wire.MostDeleted) {
		all = append(all, s.command(page, nil))
	}
	for page := range slices.Chunk(s.jobs, wire.MostDeleted) {
		all = append(all, s.command(nil, page))
	}
	return all
}

func (s *surplus) command(versions []wire.DeletedVersion, jobs []wire.DeletedJob) wire.DeleteJobs {
	c := commandOf(nil)
	c.Surplus = &wire.Surplus{JobFiles: s.jobFiles, Jobs: commandOf(jobs).Jobs}
	for _, v := range versions {
		c.Surplus.Versions = append(c.Surplus.Versions, v.VersionRef)
	}
	return c
}
