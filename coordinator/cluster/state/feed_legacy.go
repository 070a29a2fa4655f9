package state

import (
	"encoding/json"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// A job that was submitted below featurelevel.RenamedPipelines has neither Stage.Facts nor Stage.Loss. This file derives them.

// deriveFacts returns the facts of a job from its ID, its file and the settings of its stages.
func (v *View) deriveFacts(j *wire.Job) (f wire.RunFacts) {
	f.Unattended = j.Schedule != "" && !strings.HasPrefix(j.ID, j.Name+"-t") // see periodic.RunOf
	if register, ok := v.Stage(nil, j.ID, registerStage); ok {
		s := decodeSettings[wire.RegisterSettings](register)
		f.Model = s.Name
		f.Course = s.Course
	}
	if validate, ok := v.Stage(nil, j.ID, validateStage); ok {
		f.SetRange(decodeSettings[wire.ValidateSettings](validate), j.At)
	}
	extract, ok := v.Stage(nil, j.ID, extractStage)
	if !ok { // a retraining has the file of the original job
		f.SetOrigin(jobfile.ReadOrigin(j.Spec))
		return f
	}
	s := decodeSettings[wire.ExtractSettings](extract)
	f.SetOrigin(jobfile.Origin{Pipeline: j.Name, Source: s.Source.Kind, HasUpload: uploadOf(extract) != "", Columns: s.Columns})
	f.SetExtraction(s)
	return f
}

// decodeLoss returns the count in a validation's result, or the zero value.
func decodeLoss(result json.RawMessage) wire.CountedLoss {
	var found struct {
		Validation struct {
			Lost wire.CountedLoss `json:"lost"`
		} `json:"validation"`
	}
	_ = json.Unmarshal(result, &found) // a stage need not have a result
	return found.Validation.Lost
}

// decodeSettings returns a stage's settings. Invalid settings are left to the stage's task, which reports them.
func decodeSettings[T any](s *wire.Stage) (settings T) {
	_ = json.Unmarshal(s.Settings, &settings)
	return settings
}
