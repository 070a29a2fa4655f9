package extract

import (
	"context"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/quality"
	"cohort/worker/loss"
	"cohort/worker/task"
)

// refuseLostSkills returns an error if many of the answers would only lose skills. consent says how to accept the loss.
func refuseLostSkills(narrowed, of int64, consent string) error {
	if !quality.IsMany(narrowed, of) {
		return nil
	}
	return task.Inputf("data.columns.updated: %d answers would lose skills and gain none, because only the rows with the newest value count. "+
		"Nothing was stored. %s. If the loss is intended, %s", narrowed, keepSkillsAdvice, consent)
}

// checkLostSkills returns an error if the revisions take skills from many answers, and the user has not accepted that.
func checkLostSkills(ctx context.Context, c *config, o outcome) (warnings []string, err error) {
	if c.format.RevisedBy == "" || c.recorded != nil {
		return nil, nil
	}
	consent := "run the job once with --set source.accept_gap=true"
	isAccepted := c.source.AcceptGap
	if c.files["events"] != "" {
		consent = "run the job with --set fresh=true, which discards nothing else, because each run reads the whole file"
		isAccepted = c.a.Stage.Fresh
	}
	narrowed, err := countNewlyNarrowed(ctx, c, o)
	switch {
	case err != nil && !loss.IsGone(err):
		return nil, err
	case !isAccepted:
		return nil, refuseLostSkills(narrowed, o.decided.events, consent)
	case narrowed > 0:
		lost := formatCount(narrowed, "answer loses skills and gains none", "answers lose skills and gain none")
		return []string{"accepted that " + lost}, nil
	}
	return nil, nil
}

// countNewlyNarrowed counts the answers that have only lost skills, except for those that an earlier run has accepted.
func countNewlyNarrowed(ctx context.Context, c *config, o outcome) (int64, error) {
	found := o.decided.Narrowed
	if o.rows.isIncrement() || !lake.ValidHash(c.a.Previous) {
		return found, nil
	}
	previous, err := lake.ReadExtraction(ctx, c.env.Blobs, c.a.Previous)
	if err != nil {
		return found, err
	}
	if previous.RevisedBy == c.format.RevisedBy {
		return found - previous.Narrowed, nil
	}
	narrowed, err := countNarrowedSince(ctx, c.env.Blobs, previous, o.dataset.manifest)
	return max(found, narrowed), err
}

// countNarrowedSince compares the first dataset with revisions with the last validated dataset, which has combined the skills
// of all records. Answers that only a failed run has stored do not count, because their combined skills are the fault to repair.
func countNarrowedSince(ctx context.Context, b lake.Blobs, previous *lake.Extraction, made *lake.Manifest) (narrowed int64, err error) {
	validated, err := lake.ReadManifest(ctx, b, previous.Dataset)
	for k := 0; k < dataplane.Parts && err == nil; k++ {
		old := validated.OpenPart(ctx, b, k)
		revised := made.OpenPart(ctx, b, k)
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
	_, old := groupByAnswer(before)
	_, revised := groupByAnswer(after)
	for key, answer := range revised {
		if lake.HasFewerSkills(skillsOf(answer.records), skillsOf(old[key].records)) {
			count++
		}
	}
	return count
}
