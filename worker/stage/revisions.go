package stage

import (
	"context"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
	"cohort/dataplane/settings"
	"cohort/worker/task"
)

const (
	replacedReason   = "a newer record of the answer replaces it"
	keepSkillsAdvice = "If the source has one row per skill, remove data.columns.updated to keep all skills, or name a column " +
		"that is equal in all rows of an answer"
)

// hasRevisions reports whether a newer record replaces a whole answer under a mapping.
func hasRevisions(c settings.Columns, level int) bool {
	return level >= featurelevel.Revisions && c.ID != "" && c.Updated != "" && c.Updated != settings.FirstRecord
}

// revisionFindings is what the revisions among a run's records have done.
type revisionFindings struct {
	lake.RevisionCounts
	moved, refused int64 // see lake.Moves
	vacated        int64 // see lake.Revised
	events         int64 // that the run has read
}

// applyRevisions returns the events that no newer record replaces, and sets i.revised. The caller must close both collections.
func (i *importer) applyRevisions(ctx context.Context, records *lake.Events) (*lake.Events, error) {
	records.Revises = true
	r, err := records.Revise(ctx, i.env.TempDir)
	if err != nil {
		return nil, fmt.Errorf("apply the revisions: %w", err)
	}
	i.revised = revisionFindings{
		RevisionCounts: r.Counts, moved: r.Moves.Answers, refused: r.Moves.Refused, vacated: r.Vacated, events: int64(records.Len()),
	}
	return r.Events, nil
}

// findMoves searches a dataset with revisions; see lake.Extraction.Written.
func findMoves(ctx context.Context, env task.Env, records *lake.Manifest) (lake.Moves, error) {
	owners := lake.NewOwners(env.TempDir)
	defer owners.Close()
	return owners.FindStoredMoves(ctx, env.Blobs, records)
}

// changed returns the number of answers that have other skills, another outcome or another student.
func (f revisionFindings) changed() int64 { return f.Changed + f.moved }

// refuseLostSkills returns an error if many of the answers would only lose skills. consent says how to accept the loss.
func refuseLostSkills(narrowed, of int64, consent string) error {
	if !quality.IsMany(narrowed, of) {
		return nil
	}
	return inputf("data.columns.updated: %d answers would lose skills and gain none, because only the rows with the newest value count. "+
		"Nothing was stored. %s. If the loss is intended, %s", narrowed, keepSkillsAdvice, consent)
}

func (f revisionFindings) leftOut() []wire.LeftOut {
	if f.Replaced == 0 {
		return nil
	}
	return []wire.LeftOut{{Count: f.Replaced, What: leftEvent, Reason: replacedReason}}
}

func (f revisionFindings) warnings() (all []string) {
	if quality.IsMany(f.Immediate, f.events) && 2*f.Immediate > f.Retagged {
		all = append(all, fmt.Sprintf("in %d answers, a record replaced the skills of the student's record just before it. %s",
			f.Immediate, keepSkillsAdvice))
	}
	if f.vacated > 0 {
		all = append(all, fmt.Sprintf("the dataset omits %d of the students, because newer records give all their answers to other students",
			f.vacated))
	}
	if f.refused > 0 {
		all = append(all, fmt.Sprintf("%d answers have a newer record with another student, but the same ID, item and time. Both "+
			"students keep these answers, because data.columns.id is not unique across students", f.refused))
	}
	return all
}
