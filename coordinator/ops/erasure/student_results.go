package erasure

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/format/scores"
	"cohort/dataplane/lake"
)

// readFeatures reads the student's rows of all feature sets.
func (r *studentReader) readFeatures(ctx context.Context) error {
	for _, record := range r.view.FeatureSets(nil) {
		if err := ignoreWrittenOff(r.readFeatureSet(ctx, record)); err != nil {
			return fmt.Errorf("feature set %s: %w", record.ID, err)
		}
	}
	return nil
}

func (r *studentReader) readFeatureSet(ctx context.Context, record *wire.FeatureSet) error {
	set, err := lake.ReadFeatureSet(ctx, r.blobs, record.ID)
	if err != nil {
		return err
	}
	found := wire.StoredFeatures{Pipeline: record.Name, Set: record.ID, Created: record.Created}
	for _, id := range r.masked[set.Mask] {
		tables, err := lake.FeaturesOf(ctx, r.blobs, set, id)
		if err != nil {
			return err
		}
		for _, t := range tables {
			if t.Rows.Rows() > 0 {
				found.Tables = append(found.Tables, wire.NewFeatureRows(t.Name, t.Rows))
			}
		}
	}
	if len(found.Tables) > 0 {
		r.data.Features = append(r.data.Features, found)
	}
	return nil
}

// readScores reads the student's scores of all jobs, newest first.
func (r *studentReader) readScores(ctx context.Context) error {
	var parts []string
	for _, ids := range r.masked {
		for _, id := range ids {
			parts = appendNew(parts, stagekind.ScorePart(dataplane.StudentShard(id, dataplane.Parts)))
		}
	}
	slices.Sort(parts)
	for _, j := range r.view.Jobs(nil, 0) {
		s, ok := r.view.Stage(nil, j.ID, jobfile.ScoreStage)
		if !ok || s.Kind != stagekind.Score {
			continue
		}
		for _, part := range parts {
			if err := ignoreWrittenOff(r.readScorePart(ctx, j.ID, s.Outputs[part])); err != nil {
				return fmt.Errorf("scores of job %s: %w", j.ID, err)
			}
		}
	}
	return nil
}

func (r *studentReader) readScorePart(ctx context.Context, job, hash string) error {
	if !lake.ValidHash(hash) {
		return nil
	}
	part, err := lake.Read(ctx, r.blobs, hash)
	if err != nil {
		return err
	}
	return scores.Read(bytes.NewReader(part), func(h scores.Header, student string, skills []scores.Skill) error {
		if !slices.Contains(r.masked[h.Mask], student) {
			return nil
		}
		found := wire.StoredScores{Job: job, Model: h.Model, Version: h.Version, At: h.At, Skills: []wire.StoredScore{}}
		for _, skill := range skills {
			found.Skills = append(found.Skills, storedScore(skill, h.Format))
		}
		r.data.Scores = append(r.data.Scores, found)
		return nil
	})
}

func storedScore(s scores.Skill, format int) wire.StoredScore {
	score := wire.StoredScore{
		Skill: s.Name, Mastered: s.Mastered, Status: s.Status, Answers: s.Answers, LastID: s.LastID, LastTime: s.LastTime,
	}
	if s.P != scores.None {
		score.P = &s.P
	}
	if s.Mastery != scores.None {
		score.Mastery = &s.Mastery
	}
	if format > scores.FormatWithoutProgress {
		score.Done = &s.Done
		score.Known = &s.Known
		score.Stuck = &s.Stuck
	}
	return score
}
