package gateway

import (
	"context"
	"slices"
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
	if v.LacksMaskKey(model, g.TrainingData.Fingerprint()) {
		t.warning = "the coordinator lacks the mask key of the model's dataset, so exported answers are missing or outdated"
	}
	if g.TrainingData != nil && !hidesTrainingData(v, recorded) {
		past, err := g.TrainingData.Find(ctx, model, version, recorded.Student)
		if err != nil {
			return t, err
		}
		joined, err := past.Join(recorded)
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
	// The timeline begins with the joined head, which is in memory. The answers after it come from the attempt log.
	head := t.joined.Head
	headEnd := uint64(len(head))
	if to <= headEnd {
		return head[from:to], nil
	}
	firstPlace, _ := t.joined.AttemptAt(max(from, headEnd))
	endPlace, _ := t.joined.AttemptAt(to)
	logged, err := t.Answers(firstPlace, endPlace)
	if err != nil || from >= headEnd {
		return logged, err
	}
	return slices.Concat(head[from:], logged), nil
}

// steps returns the answers at the positions [from, to), in the format of a step request.
func (t *timeline) steps(from, to uint64) ([]wire.StepAttempt, error) {
	if from == to {
		return []wire.StepAttempt{}, nil
	}
	// Also read the preceding answer, because the first step may be simultaneous with it.
	preceding := min(from, 1) // 0 at the start of the timeline, and 1 otherwise
	answers, err := t.answers(from-preceding, to)
	if err != nil {
		return nil, err
	}
	steps := make([]wire.StepAttempt, len(answers))
	for k, answer := range answers {
		steps[k] = answer.StepAttempt
		steps[k].Answered = answer.Time
		steps[k].Simultaneous = k > 0 && answer.Is(answers[k-1].Moment)
	}
	steps = steps[preceding:]
	if t.Scope().ConfirmsProgress() {
		err = t.forEachRetry(from, to, func(position uint64) { steps[position-from].Retry = true })
	}
	return steps, err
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
