package gateway

import (
	"context"
	"strconv"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/history"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// timeline is a student's history as one model version sees it: the attempts, joined with the answers from the model's
// dataset, without the excluded answers. The position of an answer is its zero-based index in the timeline. The
// place of an attempt is its index among the attempts alone.
type timeline struct {
	*attempts.Recorded
	model   string
	version int // 0 if the timeline belongs to no version
	joined  history.Joined
	warning string // why answers may be missing
}

// timelineOf returns a student's answers as a version of a model sees them.
func (g *Gateway) timelineOf(ctx context.Context, model string, version int, recorded *attempts.Recorded) (*timeline, error) {
	recorded, err := recorded.In(g.scopeOf(ctx, model, version))
	if err != nil {
		return nil, err
	}
	t := &timeline{Recorded: recorded, model: model, version: version}
	v := g.State.Read()
	if v.LacksMaskKey(model, g.TrainingData.Fingerprints()) {
		t.warning = "the coordinator lacks the mask key of the model's dataset, so exported answers are missing or outdated"
	}
	if g.TrainingData != nil && !hidesTrainingData(v, recorded) {
		joined, err := g.TrainingData.Join(ctx, model, version, recorded)
		if err != nil {
			return t, err
		}
		t.joined = *joined
	}
	err = g.excluder.apply(v, version, t)
	return t, err
}

// hidesTrainingData reports whether a student's answers in the training data are erased. The data keeps them until it is
// rewritten. A replay still reads them, because the erasure must reproduce the predictions that it subtracts.
func hidesTrainingData(v *state.View, recorded *attempts.Recorded) bool {
	if recorded.IsReplay {
		return false
	}
	id := value.ID(recorded.Student) // datasets ignore invisible characters
	return v.IsForgotten(id) || (id != recorded.Student && v.IsForgotten(recorded.Student))
}

// end returns the number of answers in the timeline.
func (t *timeline) end() uint64 { return t.joined.PositionOf(t.End) }

// answers returns the answers at the positions [from, to).
func (t *timeline) answers(from, to uint64) ([]attempts.Answer, error) {
	return t.joined.Answers(t.Recorded, from, to)
}

// steps returns the answers at the positions [from, to), in the format of a step request.
func (t *timeline) steps(from, to uint64) ([]wire.StepAttempt, error) {
	steps := make([]wire.StepAttempt, to-from)
	// Also read the preceding answers, because the first step may be simultaneous with them, or repeat them.
	answers, err := t.sincePreviousSubmission(from, to)
	if err != nil {
		return nil, err
	}
	preceding := len(answers) - len(steps)
	for k := preceding; k < len(answers); k++ {
		step := &steps[k-preceding]
		*step = answers[k].StepAttempt
		step.Answered = answers[k].Time
		step.Simultaneous = k > 0 && answers[k].Is(answers[k-1].Moment)
	}
	if t.Scope().ConfirmsProgress() {
		forEachRetry(answers, preceding, func(k int) { steps[k].Retry = true })
	}
	return steps, nil
}

// stateKey returns the key under which replicas cache the student's state. If two timelines have the same key, one is a
// prefix of the other.
//
// The key therefore includes everything that can change earlier answers: the join with the training data (joined.Key),
// the last late answer or correction (Disorder), lost attempts, and whether the attempts are filtered by skill. Zero
// bytes are safe separators, because student IDs cannot contain them.
func (t *timeline) stateKey() string {
	key := t.Student
	if t.joined.Key != "" || t.Disorder != 0 {
		key += "\x00" + t.joined.Key
	}
	if t.Disorder != 0 {
		key += "\x00" + strconv.FormatUint(t.Disorder, 10)
	}
	if t.Lost != 0 { // attempts were removed from the log when a lost segment was written off
		key += "\x00lost" + strconv.FormatUint(t.Lost, 10)
	}
	if t.Scope().Skills() == nil { // until the manifest has been read, the scope may include attempts that are later excluded
		key += "\x00all skills"
	}
	return key
}
