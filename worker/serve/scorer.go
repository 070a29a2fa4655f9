package serve

import (
	"context"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/format/scores"
	"cohort/worker/model"
)

// Scorer computes knowledge states for batch scoring. It shares its code with replicas, so its results equal those of
// the students' API. Score may be called from many goroutines.
type Scorer struct {
	model *servedModel
	// Manifest describes the model version that the Scorer uses.
	Manifest wire.ModelManifest
}

// OpenScorer loads and verifies a model version, as Start does. It uses the fields Blobs, Stage, Threads and Kernels of
// c. The caller must call Close.
func OpenScorer(ctx context.Context, c Config, version wire.ServeSettings) (*Scorer, error) {
	manifest, err := readManifest(ctx, c.Blobs, c.Stage.Inputs["manifest"])
	if err != nil {
		return nil, err
	}
	c.Queue = defaultQueue
	m, err := loadModel(ctx, c, version, func(int) {})
	if err != nil {
		return nil, err
	}
	return &Scorer{model: m, Manifest: manifest}, nil
}

// Close stops the scorer's goroutines.
func (s *Scorer) Close() { s.model.Close() }

// ReadsPauses reports whether the model's predictions depend on the time between answers.
func (s *Scorer) ReadsPauses() bool { return s.model.readsPauses }

// Score returns a student's knowledge state for each practised skill, in order of first practice. steps is the
// student's history as lake.Steps returns it, and must not be empty. The last argument is the time to score for, in
// Unix milliseconds.
//
// Live item statistics do not affect the result, because they correct only predictions for specific items.
func (s *Scorer) Score(ctx context.Context, steps []dataplane.Event, at int64) ([]scores.Skill, error) {
	answers := make([]model.Answer, len(steps))
	for k := range steps {
		e := &steps[k]
		answers[k] = s.model.readAttempt(wire.StepAttempt{
			Skill: e.Skill, Correct: e.Correct, Item: e.Item, Elapsed: e.Elapsed, Answered: e.Time,
			Simultaneous: k > 0 && e.Moment().Is(steps[k-1].Moment()),
		})
	}
	// Pass only the last window of answers at first, as a gateway does. Pass earlier answers only if the model asks for
	// them.
	q := model.Questions{At: at, Planned: true, AllSkills: true, StateOnly: true}
	from := (len(answers) - 1) / s.model.window * s.model.window
	o, err := s.model.Step(ctx, nil, uint64(from), answers[from:], q)
	if err == nil && o.State == nil {
		o, err = s.model.Step(ctx, nil, o.Need, answers[o.Need:], q)
	}
	if err != nil {
		return nil, err
	}
	return s.practisedSkills(steps, answers, &o), nil
}

// practisedSkills extracts from an outcome the scores of the skills that occur in answers.
func (s *Scorer) practisedSkills(steps []dataplane.Event, answers []model.Answer, o *model.Outcome) (skills []scores.Skill) {
	places := map[int64]int{} // index in skills, by skill number
	for k := range answers {
		a := &answers[k]
		place, seen := places[a.Skill]
		if !seen {
			place = len(skills)
			places[a.Skill] = len(skills)
			skill := scores.Skill{Name: a.Name, P: scores.None, Mastery: scores.None, Unknown: a.Skill < 0 && !s.model.acceptsAnySkill()}
			if a.Skill >= 0 {
				skill.Name = s.model.skills[a.Skill]
				skill.P = o.P[a.Skill]
			}
			skills = append(skills, skill)
		}
		skill := &skills[place]
		skill.Answers++
		skill.LastID = steps[k].ID
		skill.LastTime = a.Answered
	}
	for _, unknown := range o.More {
		skills[places[model.UnknownNumber(unknown.Name)]].P = unknown.P
	}
	for k := range o.Mastery {
		skill := &skills[places[o.Mastery[k].Skill]]
		skill.Mastery = o.Mastery[k].P
		skill.Mastered = o.Judged[k].Mastered
		skill.Status = o.Judged[k].Status
	}
	return skills
}

// usesMasteryFallback reports whether the stage is a score stage from before featurelevel.UnmetTargets. Workers of the
// previous release may score other parts of the same job, and all parts must follow one rule.
func usesMasteryFallback(s wire.Stage) bool {
	return s.Kind == stagekind.Score && s.CodeLevel() < featurelevel.UnmetTargets
}
