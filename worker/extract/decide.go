package extract

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/schema"
	"cohort/worker/task"
)

// decided says how decision.Policy.Decide has derived a run's answers from its records.
type decided struct {
	revisionFindings
	written string      // see lake.Extraction.Written; empty if the records are the answers
	found   *lake.Found // the counts among the records, unless they are the answers or have revisions
	notes   storedNotes // about the stored records of an increment
}

// answers are the answers of a new dataset. Exactly one of events and update is set.
type answers struct {
	decided
	events *lake.Events
	update *datasetUpdate
}

// decideAnswers stores the records if a later step needs them, and derives the answers. The caller must close the result.
func decideAnswers(ctx context.Context, c *config, rows *reading) (answers, error) {
	if rows.isIncrement() {
		return decideIncrement(ctx, c, rows)
	}
	records := rows.records
	hasOtherRevisions := rows.earlier != nil && rows.earlier.RevisedBy != "" && rows.earlier.RevisedBy != c.format.RevisedBy
	if records.Revises && hasOtherRevisions && lacksRevisions(rows) {
		return answers{}, task.Inputf("data.columns.updated: column %q has no value in any row, so earlier corrections would be undone. "+
			"Check its spelling, or return to %q", c.format.RevisedBy, rows.earlier.RevisedBy)
	}
	if !records.Revises && !rows.carried.hasOmitted && !c.format.DerivesConstants {
		a := answers{events: records}
		a.revisionFindings.events = int64(records.Len())
		if rows.history != nil {
			a.revisionFindings = rows.history.findings
		}
		return a, nil
	}
	events, findings, err := c.decide(ctx, records, c.policy())
	if err != nil {
		return answers{}, err
	}
	a := answers{events: events, decided: decided{revisionFindings: findings}}
	if rows.overwrite != nil { // each night reads everything again, but an earlier move is no news
		a.newlyMoved = max(a.moves.Answers-rows.earlier.Moved, 0)
	}
	explainsLosses := findings.moves.Answers > 0 || findings.omitted.Withdrawn > 0
	if a.isEmpty() || (c.source.Kind == "" && !explainsLosses) {
		return a, nil
	}
	if _, a.written, err = lake.WriteDataset(ctx, c.env.Blobs, records, c.mask.Fingerprint()); err != nil {
		a.close()
		return answers{}, fmt.Errorf("store the records: %w", err)
	}
	if !records.Revises {
		a.found = new(records.Found())
	}
	return a, nil
}

// decide returns the answers that a collection of all records gives. The caller must close both collections.
func (in input) decide(ctx context.Context, records *lake.Events, p decision.Policy) (*lake.Events, revisionFindings, error) {
	r, err := records.Decide(ctx, in.env.TempDir, p)
	if err != nil {
		return nil, revisionFindings{}, fmt.Errorf("decide the answers: %w", err)
	}
	return r.Events, revisionFindings{
		RevisionCounts: r.Counts, rule: p.Moves, moves: r.Moves, newlyMoved: r.Moves.Answers, omitted: r.Omitted, vacated: r.Vacated,
		events: int64(records.Len()),
	}, nil
}

// decideIncrement adds the new records to the stored records. Unless these are the answers, a second pass derives the answers.
func decideIncrement(ctx context.Context, c *config, rows *reading) (a answers, err error) {
	base := rows.earlier
	stored, err := lake.ReadManifest(ctx, c.env.Blobs, cmp.Or(base.Written, base.Dataset))
	if err != nil {
		return a, err
	}
	a.update, err = runUpdate(ctx, c, updateRequest{Stored: stored, Rules: new(storedRulesOf(c, base)), added: rows.records})
	if err != nil {
		return a, err
	}
	for _, p := range a.update.parts {
		a.notes.add(p.Notes)
	}
	needsDecision := rows.records.Revises || base.HasOmitted() || c.format.DerivesConstants
	if !needsDecision || a.isEmpty() {
		return a, nil
	}
	if rows.records.Revises && c.optionalDetails && lacksRevisions(rows) {
		return a, task.Inputf("data.columns.updated: column %q has no value in the new files, so their corrections would be ignored; "+
			"add the column to these files, even if they have no corrections, and run the job again", c.format.RevisedBy)
	}
	return decideStored(ctx, c, rows, a)
}

func lacksRevisions(rows *reading) bool {
	return rows.reader.Stats.Kept > 0 && slices.Contains(rows.reader.EmptyDetails(), schema.FieldUpdated)
}

// decideStored completes the records of an increment, which merged has, and returns the answers that they give.
func decideStored(ctx context.Context, c *config, rows *reading, merged answers) (a answers, err error) {
	a.notes = merged.notes
	records, id, err := merged.update.writeUnjoined(ctx)
	if err != nil {
		return a, err
	}
	a.written = id
	found := merged.update.merged.Found()
	a.revisionFindings = revisionFindings{RevisionCounts: found.Revisions, rule: c.format.MoveRule, events: int64(rows.records.Len())}
	if rows.records.Revises {
		if a.moves, err = findMoves(ctx, c, records); err != nil {
			return a, fmt.Errorf("compare the IDs of all students: %w", err)
		}
		a.newlyMoved = max(a.moves.Answers-rows.earlier.Moved, 0)
	} else {
		a.found = &found
	}
	q := updateRequest{Stored: records, Policy: c.policy(), Moves: a.moves, added: rows.records.NewWithoutRevisions()}
	if a.update, err = runUpdate(ctx, c, q); err != nil {
		return a, err
	}
	for _, p := range a.update.parts {
		a.omitted.Add(p.Omitted)
	}
	return a, nil
}

func findMoves(ctx context.Context, c *config, records *lake.Manifest) (lake.Moves, error) {
	owners := lake.NewOwners(c.env.TempDir)
	defer owners.Close()
	owners.Rule = c.format.MoveRule
	return owners.FindStoredMoves(ctx, c.env.Blobs, records)
}

func (a answers) isEmpty() bool {
	if a.update != nil {
		return a.update.merged.Found().Answers == 0
	}
	return a.events.Len() == 0
}

func (a answers) close() {
	if a.events != nil {
		a.events.Close()
	}
}

// write stores the dataset, in which names such as 31.0 and 31 are merged. If that changes any name, it also stores the
// original names, unless the records have them or no later extraction continues this one.
func (a answers) write(ctx context.Context, c *config) (d writtenDataset, err error) {
	needsRecords := a.written == "" && c.source.Kind != ""
	if a.update != nil {
		d, err = a.update.writeDataset(ctx, needsRecords)
	} else {
		d, err = writeDataset(ctx, c.input, a.events, needsRecords)
	}
	if err != nil {
		return d, fmt.Errorf("write dataset: %w", err)
	}
	if a.found != nil { // the answers no longer show what the records have corrected or added
		d.found.Corrected = a.found.Corrected
		d.found.AddedSkills = a.found.AddedSkills
	}
	return d, nil
}
