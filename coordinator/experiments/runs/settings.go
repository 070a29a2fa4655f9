package runs

import (
	"encoding/json"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// Settings holds a job's settings by key, including the values that a hyperparameter search chose.
type Settings struct {
	// Stored has the values of the stored job file, which omits some defaults.
	Stored map[string]any
	// Effective has the values that the run used. It omits only the keys that do not apply to the job.
	Effective map[string]any

	used      jobfile.Spec // the job file, with the values that a search chose
	submitted jobfile.Spec // the job file, without the values that a search chose
}

// SettingsOf returns a job's settings. Both maps are nil if this release cannot parse the job file.
func SettingsOf(j *wire.Job, result wire.JobResult) Settings {
	spec, err := jobfile.ParseStored("job file", j.Spec)
	if err != nil {
		return Settings{}
	}
	spec.Name = "" // a run has a separate field for the name
	spec.Pool = "" // it says only where the run took place
	submitted := spec
	if tuned := result.Tune; tuned != nil {
		if m, t, err := jobfile.Overlay(spec.Model, spec.Train, tuned.Best); err == nil {
			spec.Model = m
			spec.Train = t
		}
	}
	stored, err := spec.Settings()
	if err != nil {
		return Settings{}
	}
	for key := range wire.ChosenByTraining() {
		if stored[key] == json.Number("0") { // 0 means that training chooses the value from the size of the data
			delete(stored, key)
		}
	}
	if spec.Train.Patience == jobfile.PatienceBySize {
		delete(stored, "train.patience")
	}
	if spec.HasScriptModel() {
		deleteSections(stored, spec.RefusedScriptKeys())
	}
	return Settings{Stored: stored, Effective: effectiveSettings(spec, result), used: spec, submitted: submitted}
}
