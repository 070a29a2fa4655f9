package gateway

import (
	"context"
	"slices"
	"strconv"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

// timeline has a student's answers as one version of a model sees them: those of the data that it was trained
// on, then the attempts. A place is the number of answers that come before one.
type timeline struct {
	*attempts.Recorded
	past []attempts.Answer // from the data
	// attempts has the places of the attempts, in ascending order, if some are older than answers from the data; nil: all
	// come after these.
	attempts []uint64
}

// timelineOf returns a student's answers as a version of a model sees them.
func (g *Gateway) timelineOf(ctx context.Context, model string, version int, recorded *attempts.Recorded) (*timeline, error) {
	recorded, err := recorded.In(g.scopeOf(ctx, model, version))
	if err != nil {
		return nil, err
	}
	t := &timeline{Recorded: recorded}
	if g.TrainingData == nil {
		return t, nil
	}
	p, err := g.TrainingData.Find(ctx, model, version, recorded.Student)
	if err != nil {
		return t, err
	}
	if t.past, err = p.Before(recorded); err != nil || len(t.past) == 0 || recorded.Disorder == 0 {
		return t, err
	}
	return t, t.merge()
}

// merge finds the places of attempts among the answers from the data, by time.
func (t *timeline) merge() error {
	all, err := t.Answers(0, t.End)
	if err != nil {
		return err
	}
	older := 0 // answers from the data before the attempt
	for k := range all {
		for older < len(t.past) && t.past[older].Time <= all[k].Time {
			older++
		}
		t.attempts = append(t.attempts, uint64(older+k))
	}
	return nil
}

// expectedTimeline returns a student's answers as the version sees them that should answer, where none does.
func (g *Gateway) expectedTimeline(ctx context.Context, name string, recorded *attempts.Recorded) *timeline {
	m, err := g.find(name)
	if err == nil {
		if versions := m.orderVersions(shareOf(recorded.Student)); len(versions) > 0 {
			t, err := g.timelineOf(ctx, m.name, versions[0], recorded)
			if err == nil {
				return t
			}
		}
	}
	return &timeline{Recorded: recorded}
}

// placeOf returns the place of an attempt, given its place among the attempts. That after the last attempt has one, too.
func (t *timeline) placeOf(attempt uint64) uint64 {
	if attempt < uint64(len(t.attempts)) {
		return t.attempts[attempt]
	}
	return uint64(len(t.past)) + attempt
}

// attemptAt returns the place among the attempts of the answer at a place. ok is false if it is from the data.
func (t *timeline) attemptAt(place uint64) (attempt uint64, ok bool) {
	if t.attempts != nil {
		k, ok := slices.BinarySearch(t.attempts, place)
		return uint64(k), ok
	}
	n := uint64(len(t.past))
	return place - n, place >= n
}

// end returns the place after the last answer.
func (t *timeline) end() uint64 { return uint64(len(t.past)) + t.End }

// answers returns the answers at the places from ≤ place < to.
func (t *timeline) answers(from, to uint64) ([]attempts.Answer, error) {
	if t.attempts != nil {
		return t.mergedAnswers(from, to)
	}
	n := uint64(len(t.past))
	if to <= n {
		return t.past[from:to], nil
	}
	all, err := t.Answers(max(from, n)-n, to-n)
	if err != nil || from >= n {
		return all, err
	}
	return append(t.past[from:n:n], all...), nil
}

// mergedAnswers is answers for attempts that lie between answers from the data.
func (t *timeline) mergedAnswers(from, to uint64) (found []attempts.Answer, err error) {
	logged, err := t.Answers(0, t.End)
	if err != nil {
		return nil, err
	}
	for at := from; at < to; at++ {
		k, ok := t.attemptAt(at)
		if ok {
			found = append(found, logged[k])
		} else {
			found = append(found, t.past[at-k]) // k attempts come before it
		}
	}
	return found, nil
}

// steps returns the answers at the places from ≤ place < to, as a replica needs them.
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

// stateKey names the student for replicas, which keep where each one stands. Two timelines with the same key differ
// only in answers at their end. So the key has the number of answers from the data, of which more attempts only ever
// leave some out, and the last attempt that changed what came before it. No id of a student has a zero byte.
func (t *timeline) stateKey() string {
	key := t.Student
	if len(t.past) > 0 || t.Disorder != 0 {
		key += "\x00" + strconv.Itoa(len(t.past))
	}
	if t.Disorder != 0 {
		key += "\x00" + strconv.FormatUint(t.Disorder, 10)
	}
	if t.Lost != 0 { // a write-off has removed attempts from the log
		key += "\x00lost" + strconv.FormatUint(t.Lost, 10)
	}
	if t.Scope().Skills() == nil { // the version's scope is wider until its manifest has been read
		key += "\x00all skills"
	}
	return key
}
