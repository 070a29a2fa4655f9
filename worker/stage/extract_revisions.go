package stage

import (
	"context"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
	"cohort/worker/loss"
)

// revisionColumn returns the value of lake.Extraction.RevisedBy for a new extraction. A table has only the newest revision of each row.
func revisionColumn(s wire.ExtractSettings, level int) string {
	if s.Source.Kind == "postgres" || !hasRevisions(s.Columns, level) {
		return ""
	}
	return s.Columns.Updated
}

// chooseRevisions sets x.made.RevisedBy. A reproduction follows its original.
func (x *extractor) chooseRevisions(ctx context.Context, s wire.ExtractSettings) error {
	if x.fixedColumns || x.isUncorrected() || readsCleaned(x.a) {
		return nil
	}
	x.made.RevisedBy = revisionColumn(s, x.a.Stage.CodeLevel())
	if x.in["recorded"] != "" {
		recorded, err := lake.ReadExtraction(ctx, x.env.Blobs, x.in["recorded"])
		if err != nil {
			return err
		}
		x.made.RevisedBy = recorded.RevisedBy
	}
	x.events.Revises = x.made.RevisedBy != "" && !x.hasHistory() // a history file is revised before the join
	return nil
}

// reviseRecords turns the records that were read into the events of the dataset. It also stores the records with their
// revisions, if the next extraction or the validation needs them.
func (x *extractor) reviseRecords(ctx context.Context) error {
	if !x.events.Revises || !x.hasEvents() {
		return nil
	}
	if x.update != nil {
		return x.reviseIncrement(ctx)
	}
	records := x.events
	defer records.Close()
	revised, err := x.applyRevisions(ctx, records)
	if err != nil {
		return err
	}
	x.events = revised
	x.made.Moved = x.revised.moved
	if x.source.Kind != "" || x.made.Moved > 0 {
		_, x.made.Written, err = lake.WriteDataset(ctx, x.env.Blobs, records, x.mask.Fingerprint())
	}
	return err
}

// reviseIncrement completes the stored records, and replaces x.update with the update that derives the dataset from them.
func (x *extractor) reviseIncrement(ctx context.Context) error {
	if x.optionalDetails && x.read.Stats.Kept > 0 && slices.Contains(x.read.EmptyDetails(), schema.FieldUpdated) {
		return inputf("data.columns.updated: column %q has no value in the new files, so their corrections would be ignored", x.made.RevisedBy)
	}
	u := x.update
	records, id, err := u.writeDataset(ctx, lake.Layout{HasElapsed: u.merged.Layout.HasElapsed})
	if err != nil {
		return err
	}
	x.made.Written = id
	moves, err := findMoves(ctx, x.env, records)
	if err != nil {
		return fmt.Errorf("compare the IDs of all students: %w", err)
	}
	x.revised = revisionFindings{
		RevisionCounts: u.merged.Found().Revisions, events: int64(x.events.Len()),
		moved: max(moves.Answers-x.made.Moved, 0), refused: moves.Refused,
	}
	x.made.Moved = moves.Answers

	rules := storedRules{Missing: x.s.Columns.Missing, Moves: moves}
	u.request = updateRequest{Stored: records, Rules: rules, added: x.events.NewWithoutRevisions()}
	return u.writeParts(ctx, nil)
}

// checkLostSkills returns an error if the revisions take skills from many answers, and the user has not accepted that.
func (x *extractor) checkLostSkills(ctx context.Context, made *lake.Manifest) error {
	consent := "run the job once with --set source.accept_gap=true"
	isAccepted := x.source.AcceptGap
	if x.in["events"] != "" {
		consent = "run the job with --set fresh=true"
		isAccepted = x.a.Stage.Fresh
	}
	x.made.Narrowed += x.revised.Narrowed
	if x.made.RevisedBy == "" || x.in["recorded"] != "" {
		return nil
	}
	narrowed, err := x.countNewlyNarrowed(ctx, made)
	if err != nil && !loss.IsGone(err) {
		return err
	}
	if !isAccepted {
		return refuseLostSkills(narrowed, x.revised.events, consent)
	}
	if narrowed > 0 {
		x.warnings = append(x.warnings, fmt.Sprintf("accepted that %d answers lose skills and gain none", narrowed))
	}
	return nil
}

// countNewlyNarrowed counts the answers that have only lost skills, except for those that an earlier run has accepted.
func (x *extractor) countNewlyNarrowed(ctx context.Context, made *lake.Manifest) (int64, error) {
	found := x.revised.Narrowed
	if x.isIncrement || !lake.ValidHash(x.a.Previous) {
		return found, nil
	}
	previous, err := lake.ReadExtraction(ctx, x.env.Blobs, x.a.Previous)
	if err != nil {
		return found, err
	}
	if previous.RevisedBy == x.made.RevisedBy {
		return found - previous.Narrowed, nil
	}
	narrowed, err := x.countNarrowedSince(ctx, previous, made)
	return max(found, narrowed), err
}

// countNarrowedSince compares the first dataset with revisions with the last validated dataset, which has combined the skills
// of all records. Answers that only a failed run has stored do not count, because their combined skills are the fault to repair.
func (x *extractor) countNarrowedSince(ctx context.Context, previous *lake.Extraction, made *lake.Manifest) (narrowed int64, err error) {
	validated, err := lake.ReadManifest(ctx, x.env.Blobs, previous.Dataset)
	for k := 0; k < dataplane.Parts && err == nil; k++ {
		old := validated.OpenPart(ctx, x.env.Blobs, k)
		revised := made.OpenPart(ctx, x.env.Blobs, k)
		err = lake.PairStudents(old, revised, func(before, after []dataplane.Event) error {
			narrowed += countNarrowed(before, after)
			return nil
		})
		old.Close()
		revised.Close()
	}
	return narrowed, err
}

// countNarrowed counts a student's answers that have lost skills and gained none.
func countNarrowed(before, after []dataplane.Event) (count int64) {
	old := skillsByAnswer(before)
	for key, skills := range skillsByAnswer(after) {
		if lake.HasFewerSkills(skills, old[key]) {
			count++
		}
	}
	return count
}

func skillsByAnswer(events []dataplane.Event) map[dataplane.AnswerKey][]string {
	skills := map[dataplane.AnswerKey][]string{}
	for _, e := range events {
		key := matchKey(e)
		skills[key] = append(skills[key], value.WithoutDecimals(e.Skill))
	}
	return skills
}

// expiredRevisions returns the stored answers of a student that still count, although a reread has found other records of them. Such
// an answer has a newer revision, a further skill or an earlier time from a record that has expired.
func expiredRevisions(stored, current []dataplane.Event) (answers [][]dataplane.Event) {
	found := map[dataplane.AnswerKey]dataplane.Event{}
	for _, e := range current {
		found[matchKey(e)] = e
	}
	skills, storedSkills := skillsByAnswer(current), skillsByAnswer(stored)
	for _, answer := range groupAnswers(stored) {
		key := matchKey(answer[0])
		now, isFound := found[key]
		switch {
		case !isFound || now.ID == "":
		case answer[0].Updated > now.Updated, answer[0].Updated == now.Updated && lake.HasFewerSkills(skills[key], storedSkills[key]):
			answers = append(answers, answer)
		case answer[0].Time < now.Time:
			for k := range answer {
				answer[k].Updated = lake.OldestRevision // only the time counts
			}
			answers = append(answers, answer)
		}
	}
	return answers
}
