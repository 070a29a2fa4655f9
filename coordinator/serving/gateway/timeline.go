package gateway

import (
	"context"
	"slices"
	"strconv"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/history"
	"cohort/coordinator/wire"
)

// timeline is a student's history as one model version sees it: the attempts, joined with the answers from the version's
// training data, without the excluded answers. The position (or place) of an answer is its zero-based index in the timeline.
type timeline struct {
	*attempts.Recorded
	joined history.Joined
}

// timelineOf returns a student's answers as a version of a model sees them.
func (g *Gateway) timelineOf(ctx context.Context, model string, version int, recorded *attempts.Recorded) (*timeline, error) {
	recorded, err := recorded.In(g.scopeOf(ctx, model, version))
	if err != nil {
		return nil, err
	}
	t := &timeline{Recorded: recorded}
	if g.TrainingData != nil {
		p, err := g.TrainingData.Find(ctx, model, version, recorded.Student)
		if err != nil {
			return t, err
		}
		joined, err := p.Join(recorded)
		if err != nil {
			return t, err
		}
		t.joined = *joined
	}
	return t, g.excluder.apply(g.State.Read(), version, t)
}

// expectedTimeline returns the timeline of the version that a student is routed to. It is used when no replica
// responds.
func (g *Gateway) expectedTimeline(ctx context.Context, name string, recorded *attempts.Recorded) *timeline {
	m, err := g.find(name)
	if err == nil {
		if versions := m.orderVersions(trafficBucket(recorded.Student)); len(versions) > 0 {
			t, err := g.timelineOf(ctx, m.name, versions[0], recorded)
			if err == nil {
				return t
			}
		}
	}
	return &timeline{Recorded: recorded}
}

// end returns the number of answers in the timeline.
func (t *timeline) end() uint64 { return t.joined.PositionOf(t.End) }

// answers returns the answers at the positions [from, to).
func (t *timeline) answers(from, to uint64) ([]attempts.Answer, error) {
	head := t.joined.Head
	size := uint64(len(head))
	if to <= size {
		return head[from:to], nil
	}
	first, _ := t.joined.AttemptAt(max(from, size))
	end, _ := t.joined.AttemptAt(to)
	rest, err := t.Answers(first, end)
	if err != nil || from >= size {
		return rest, err
	}
	return slices.Concat(head[from:], rest), nil
}

// steps returns the answers at the positions [from, to), in the format of a step request.
func (t *timeline) steps(from, to uint64) ([]wire.StepAttempt, error) {
	if from == to {
		return []wire.StepAttempt{}, nil
	}
	before := from - min(from, 1)
	all, err := t.answers(before, to)
	if err != nil {
		return nil, err
	}
	steps := make([]wire.StepAttempt, len(all))
	for k, a := range all {
		steps[k] = a.StepAttempt
		steps[k].Answered = a.Time
		steps[k].Simultaneous = k > 0 && a.Is(all[k-1].Moment)
	}
	return steps[from-before:], nil
}

// stateKey returns the key under which replicas cache the student's state. If two timelines have the same key, one is a
// prefix of the other.
//
// The key therefore identifies the part that was joined with the training data, and includes the Seq of the last late
// answer or correction. Zero bytes are safe separators, because student IDs cannot contain them.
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
