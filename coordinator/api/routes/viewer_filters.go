package routes

import (
	"encoding/json"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// The functions in this file hide the values of data.filter. They also remove the hashes that cover those values, because a viewer
// knows the rest of the hashed text, and could test one student ID after another.

func hideFiltersInJob(v *state.View, j *wire.JobView) {
	hasFilters := hideFiltersInFile(&j.Spec, &j.SpecHash)
	if stored, ok := v.Job(nil, j.ID); ok && j.Spec == "" { // an overview omits the file
		file := stored.Spec
		hasFilters = hideFiltersInFile(&file, &j.SpecHash)
	}
	if !hasFilters {
		return
	}
	for k := range j.Stages {
		hideHashesInStage(&j.Stages[k].Stage)
	}
}

// hideHashesInStage replaces the values behind the stage's pointers with copies, because they belong to the state.
func hideHashesInStage(s *wire.Stage) {
	s.Key = ""
	if s.Kind == stagekind.Extract {
		s.Line = ""
		s.Answers = nil
	}
	if s.Kind == stagekind.Register {
		var settings wire.RegisterSettings
		_ = json.Unmarshal(s.Settings, &settings) // if decoding fails, the settings stay empty
		settings.JobSpec = ""
		s.Settings, _ = json.Marshal(settings) // cannot fail, because the settings were decoded from JSON
	}
	if s.Facts != nil {
		s.Facts = new(*s.Facts)
		s.Facts.Settings = ""
	}
	if s.TrainingSkip != nil {
		s.TrainingSkip = new(*s.TrainingSkip)
		s.TrainingSkip.Settings = ""
	}
}

func hideFiltersInSchedule(s *wire.ScheduleView) {
	hideFiltersInFile(&s.Spec, &s.SpecHash)
	for k := range s.Backfills {
		hideFiltersInFile(&s.Backfills[k].Spec, &s.Backfills[k].SpecHash)
	}
}

func hideFiltersInFile(text, hash *string) (hasFilters bool) {
	*text, hasFilters = privacy.HideInJobFile(*text)
	if hasFilters {
		*hash = ""
	}
	return hasFilters
}

func hideFiltersInComparison(settings []wire.ComparedSetting) {
	for _, s := range settings {
		if s.Key != privacy.FilterKey {
			continue
		}
		for k, value := range s.Values {
			s.Values[k] = privacy.HideFilterValues(value)
		}
	}
}
