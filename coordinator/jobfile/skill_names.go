package jobfile

import (
	"slices"

	"cohort/dataplane/settings"
)

// SkillNamesStage is the name of the stage that a pipeline has if Spec.HasNamesFile is true.
const SkillNamesStage = "skill-names"

// HasNamesFile reports whether the job reads only attempts, and has a lookup file with its skills' display names.
func (s *Spec) HasNamesFile() bool {
	return s.Source.Kind == settings.Attempts && !s.HasHistory() && s.Data.Lookup.File != "" && s.Data.Lookup.IsBySkill(s.Data.Columns)
}

// WithoutNamesFile returns the job as all stages but SkillNamesStage see it. Editing the names therefore changes no
// dataset and no model.
func (s Spec) WithoutNamesFile() Spec {
	if !s.HasNamesFile() {
		return s
	}
	s.Data = s.Data.WithoutSkillNames()
	if s.Split.File == "" { // no other file needs the encoding
		s.Data.Encoding = ""
	}
	return s
}

// attemptSkillName returns data.columns.skill_name for a job that reads only attempts, or "" if the key has no effect. skill is
// the skill column of the attempt log.
func (d *decoder) attemptSkillName(s *DataSpec, skill string) string {
	name := s.Columns.SkillName
	if name == skill || !slices.Contains(s.Lookup.Take, name) {
		return ""
	}
	if len(s.Lookup.Take) > 1 {
		d.errorAt("data.lookup.take", "must list only %q: with source.kind attempts, skill names need a file with one row per skill", name)
	}
	return name
}
