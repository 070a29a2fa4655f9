package jobfile

import "cohort/dataplane/settings"

// setAttemptColumns sets the fixed columns of the attempt log, and rejects a job file that names different columns.
func (d *decoder) setAttemptColumns(s *Spec) {
	if s.Source.Kind != settings.Attempts {
		return
	}
	if len(s.Data.Columns.Groups) > 0 {
		d.errorAt(groupsKey, "is not possible with source.kind attempts, because the attempt log has no group columns: remove the key, or read the answers from a source that has these columns")
	}
	if s.HasHistory() {
		return // data.columns describes the exported file
	}
	d.checkAttemptFilters(s.Data.Filter)
	d.checkAttemptDetails(s.Data.Columns)
	fixed := settings.AttemptColumns().WithConstantsOf(s.Data.Columns)
	for _, c := range []struct{ path, value, want string }{
		{"data.columns.student", s.Data.Columns.Student, fixed.Student},
		{"data.columns.item", s.Data.Columns.Item, fixed.Item},
		{"data.columns.skill", s.Data.Columns.Skill, fixed.Skill},
		{"data.columns.correct", s.Data.Columns.Correct.Column, fixed.Correct.Column},
		{"data.columns.time", s.Data.Columns.Time, fixed.Time},
		{"data.columns.time_unit", s.Data.Columns.TimeUnit, fixed.TimeUnit},
		{"data.columns.id", s.Data.Columns.ID, fixed.ID},
		{"data.columns.elapsed", s.Data.Columns.Elapsed, fixed.Elapsed},
		{"data.columns.elapsed_unit", s.Data.Columns.ElapsedUnit, fixed.ElapsedUnit},
	} {
		if d.has(c.path) && c.value != c.want {
			d.errorAt(c.path, "is %q, but the attempt log always uses %s: remove data.columns", c.value, c.want)
		}
	}
	fixed.MergeSpellings = s.Data.Columns.MergeSpellings
	fixed.SkillName = d.attemptSkillName(&s.Data, fixed.Skill)
	s.Data.Columns = fixed
}

// HasHistory reports whether the job reads an exported log from data.events, followed by the cluster's attempt log.
func (s *Spec) HasHistory() bool { return s.Source.Kind == settings.Attempts && s.Data.Events != "" }
