package state

import (
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// NamesFileOf returns the hash of the skill names that a model's pipeline has last read from a file, or "" if the pipeline
// has no such file any more; see jobfile.Spec.HasNamesFile. dataset has the answers of the same run, and may be empty.
//
// Only regular runs count, and the run that registered the model's newest version. A register-only job counts only once
// that version is in production.
func (v *View) NamesFileOf(newest *wire.ModelVersion) (names, dataset string) {
	for _, j := range v.JobsNamed(nil, v.pipelineOf(newest), 0) {
		counts := v.IsRegularRun(j) || (j.ID == newest.Job && !v.IsBackfillRun(j))
		isUnreleased := j.RegisterOnly && (j.ID != newest.Job || newest.Stage != wire.Production)
		if !counts || isUnreleased || v.factsOf(j).Model != newest.Model {
			continue
		}
		read, ok := v.Stage(nil, j.ID, jobfile.SkillNamesStage)
		if !ok || read.Kind != stagekind.SkillNames {
			break
		}
		if read.Status != wire.Done {
			continue
		}
		if extract, ok := v.Stage(nil, j.ID, extractStage); ok {
			dataset = extract.Outputs["dataset"]
		}
		return read.Outputs["skill-names"], dataset
	}
	return "", ""
}

// pipelineOf returns the name of the pipeline that feeds a version's model, or else of the job that registered the version.
func (v *View) pipelineOf(version *wire.ModelVersion) string {
	if feed, ok := v.Feed(nil, version.Model); ok {
		return feed.Pipeline
	}
	if j, ok := v.Job(nil, version.Job); ok {
		return j.Name
	}
	return ""
}
