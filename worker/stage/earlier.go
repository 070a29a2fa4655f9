package stage

import (
	"context"

	"cohort/coordinator/stagekind"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/schema"
)

// resolveRules selects the version of the rules that convert rows to events. An extraction that continues or reproduces
// an earlier extraction uses the earlier version. Rows that were already read may be gone from the source, so their
// events and masked student IDs must stay unchanged. Names and the use of the file order always follow the current rules.
func (x *extractor) resolveRules(ctx context.Context) error {
	x.made.Rules = newestRules(x.a.Stage.CodeLevel())
	if x.a.Stage.CodeLevel() >= featurelevel.JoinedAnswers {
		x.made.JoinsByIdentity = x.hasHistory()
		x.made.TimeZone = x.s.Columns.TimeZone
	}
	x.made.FoldsCorrections = x.fixedColumns && x.a.Level >= featurelevel.StudentProgress
	x.firstSkillNames = x.a.Stage.CodeLevel() < featurelevel.JoinedAnswers
	for _, earlier := range []string{x.in["base"], x.in["recorded"], x.in[cleanedExtraction]} {
		if earlier == "" {
			continue
		}
		e, err := lake.ReadExtraction(ctx, x.env.Blobs, earlier)
		if err != nil {
			return err
		}
		x.made.Rules = e.Rules
		x.made.CompactDates = e.CompactDates
		x.made.JoinsByIdentity = e.JoinsByIdentity || readsCleaned(x.a)
		if earlier == x.in["recorded"] {
			x.made.FoldsCorrections = e.FoldsCorrections
		}
	}
	x.mask.AsWritten = x.made.MasksAsWritten()
	x.rules = schema.Rules(stagekind.LevelOf(stagekind.Extract, x.made.Rules))
	return nil
}

// newestRules returns the first version of the extract stage that converts rows as the stage does at a feature level. An
// extraction stores this number. It is 0 below featurelevel.FileOrder.
func newestRules(level int) int {
	changes := []int{
		featurelevel.UniformSources,
		featurelevel.TimeColumns, featurelevel.CheckedGuesses, featurelevel.CheckedExports, featurelevel.PlatformExports,
		featurelevel.LocalTimes, featurelevel.DataForms, featurelevel.FileOrder,
	}
	for _, change := range changes {
		if level >= change {
			return extractVersionAt(change)
		}
	}
	return 0
}

// extractVersionAt returns the version of the extract stage at a feature level.
func extractVersionAt(level int) int { return stagekind.VersionAt(stagekind.Extract, level) }
