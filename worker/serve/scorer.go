package serve

import (
	"context"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/format/scores"
)

// Scorer computes knowledge states for batch scoring. It uses the code of a replica, so its results equal those of the
// students' API. Score may be called from many goroutines.
type Scorer struct {
	model *model
	// Manifest describes the version.
	Manifest wire.ModelManifest
}

// OpenScorer loads and verifies a version like Start. It uses the fields Blobs, Stage, Threads and Kernels of c. The caller must
// call Close.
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

// Close stops the scorer's lanes.
func (s *Scorer) Close() { s.model.close() }

// Score returns a student's knowledge state at a time in Unix milliseconds, for each practised skill in the order of first
// practice. steps is the student's history as lake.Steps returns it, and must not be empty.
//
// Live item statistics do not affect the result: they correct only predictions of single items.
func (s *Scorer) Score(ctx context.Context, steps []dataplane.Event, at int64) ([]scores.Skill, error) {
	answers := make([]answer, len(steps))
	for k := range steps {
		e := &steps[k]
		answers[k] = s.model.readAttempt(wire.StepAttempt{
			Skill: e.Skill, Correct: e.Correct, Item: e.Item, Elapsed: e.Elapsed, Answered: e.Time,
			Simultaneous: k > 0 && e.Moment().Is(steps[k-1].Moment()),
		})
	}
	// Like a gateway, begin with the last window, and go back only if the network needs more.
	q := questions{at: at, planned: true, allSkills: true, stateOnly: true}
	from := (len(answers) - 1) / s.model.window * s.model.window
	o, err := s.model.step(ctx, nil, uint64(from), answers[from:], q)
	if err == nil && o.state == nil {
		o, err = s.model.step(ctx, nil, o.need, answers[o.need:], q)
	}
	if err != nil {
		return nil, err
	}
	return s.practisedSkills(steps, answers, &o), nil
}

// practisedSkills selects the skills of the answers from an outcome.
func (s *Scorer) practisedSkills(steps []dataplane.Event, answers []answer, o *outcome) (skills []scores.Skill) {
	places := map[int64]int{} // index in skills, by the number of the skill
	for k := range answers {
		a := &answers[k]
		place, seen := places[a.skill]
		if !seen {
			place, places[a.skill] = len(skills), len(skills)
			skill := scores.Skill{Name: a.name, P: scores.None, Mastery: scores.None}
			if a.skill >= 0 {
				skill.Name, skill.P = s.model.skills[a.skill], o.p[a.skill]
			}
			skills = append(skills, skill)
		}
		skill := &skills[place]
		skill.Answers, skill.LastID, skill.LastTime = skill.Answers+1, steps[k].ID, a.answered
	}
	for _, unknown := range o.more {
		skills[places[unknownNumber(unknown.name)]].P = unknown.p
	}
	for k := range o.mastery {
		skill := &skills[places[o.mastery[k].skill]]
		if skill.Mastery = o.mastery[k].p; o.mastered != nil {
			skill.Mastered = o.mastered[k]
		}
	}
	return skills
}
