package stage

import (
	"cmp"
	"context"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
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

// readStored passes the events of an earlier extraction to add; see copyEarlierEvent.
func (x *extractor) readStored(ctx context.Context, from *lake.Extraction, add func(dataplane.Event) error) error {
	x.env.Progress(wire.Progress{Message: "reusing previously extracted events"})
	return lake.ReadEvents(ctx, x.env.Blobs, cmp.Or(from.Written, from.Dataset), func(e dataplane.Event) error {
		x.replaceConstants(&e, from)
		return x.copyEarlierEvent(e, add)
	})
}

// replaceConstants updates an event of an earlier extraction, if the job has since added, changed or removed a constant.
func (x *extractor) replaceConstants(e *dataplane.Event, from *lake.Extraction) {
	if from.FirstTry != x.made.FirstTry {
		e.FirstTry = x.made.FirstTry
	}
	if from.Options != x.made.Options {
		e.Options = x.made.Options
	}
}

// copyEarlierEvent copies an event from the previous extraction's dataset, unless its student is erased. It normalizes
// the event's names with the current rules, and drops the event if its skill now counts as missing.
func (x *extractor) copyEarlierEvent(e dataplane.Event, add func(dataplane.Event) error) error {
	if e.Student != x.earlier.student {
		x.earlier.student = strings.Clone(e.Student)
		x.earlier.forgotten = x.mask.HasForgotten(e.Student)
	}
	if x.earlier.forgotten {
		return nil
	}
	read := cmp.Or(x.history, x.read)
	if read.IsMissing(e.Skill) {
		x.made.Kept--
		x.made.Dropped = addCounts(x.made.Dropped, []table.Drop{{Reason: read.Columns()[schema.FieldSkill] + " is empty", Rows: 1}})
		return nil
	}
	e.Skill = value.Name(e.Skill)
	if read.IsMissing(e.Item) {
		e.Item = ""
	}
	e.Item = value.Name(e.Item)
	if len(x.made.SkillNames) > 0 && x.made.SkillNames[value.ID(e.Skill)] != "" {
		read.NoteEarlierAnswer(&e)
	}
	return add(e)
}
