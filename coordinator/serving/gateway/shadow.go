package gateway

import (
	"context"
	"errors"
	"slices"
	"sync"

	"cohort/coordinator/scheduler/shadow"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// shadowQueue is the capacity of the queue of requests that are replayed against the previous (baseline) version, to
// compare it with the new (candidate) version. While the queue is full, requests are left out of the comparison.
const shadowQueue = 4096

// trial identifies one comparison of two versions of a model.
type trial struct {
	model               string
	candidate, baseline int
	started             int64
}

// shadowRequest holds the new answers of one request, and the candidate version's predictions for them.
type shadowRequest struct {
	trial
	history *attempts.Recorded
	fresh   []uint64 // Seqs of the new answers that the candidate sees
	seqs    []uint64 // the Seqs in fresh for which the candidate made a prediction
	correct []bool
	served  []float64 // the candidate's predictions, as the application received them
}

// shadows holds the current comparison of each model. Only the leader receives attempts, so comparisons are empty on
// followers.
type shadows struct {
	queue chan shadowRequest

	mu      sync.Mutex
	byModel map[string]*comparison
}

type comparison struct {
	trial
	shadow.Comparison
}

// withComparison calls f with a trial's comparison while holding the lock. If the model's current comparison belongs to another
// trial, it is replaced by an empty comparison first.
func (s *shadows) withComparison(t trial, f func(*shadow.Comparison)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.byModel[t.model]; c == nil || c.trial != t {
		s.byModel[t.model] = &comparison{trial: t}
	}
	f(&s.byModel[t.model].Comparison)
}

// trialOf returns the current trial of a model's deployment. ok is false if the deployment needs no comparison.
func (g *Gateway) trialOf(model string) (t trial, ok bool) {
	d, ok := g.State.Read().Deployment(nil, model)
	if !ok {
		return t, false
	}
	t = trial{model: model, started: d.Started}
	t.candidate, t.baseline = d.Trial()
	needsComparison := t.baseline != 0 && d.Spec.Calibration > 0
	return t, needsComparison
}

// queueShadow queues a request's new attempts so that the baseline version predicts them too. It does so only if the
// candidate version served the request.
func (g *Gateway) queueShadow(response *modelResponse) {
	t, ok := g.trialOf(response.model.Name)
	if !ok || t.candidate != response.model.Version {
		return
	}
	var wantsStudent bool
	g.shadows.withComparison(t, func(c *shadow.Comparison) {
		wantsStudent = c.Wants(advice.Hash(response.timeline.Student))
	})
	if !wantsStudent {
		return
	}

	request := newShadowRequest(t, response)
	if len(request.seqs) == 0 {
		return
	}
	select {
	case g.shadows.queue <- request:
	default: // drop the request if the queue is full, because students must not wait for the comparison
	}
}

// newShadowRequest collects the new answers for which the candidate's response has a prediction.
func newShadowRequest(t trial, response *modelResponse) shadowRequest {
	seen := response.timeline
	request := shadowRequest{trial: t, history: seen.Recorded, fresh: seen.FreshSeqs()}
	for _, seq := range request.fresh {
		place, err := seen.PlaceOf(seq)
		if err != nil {
			continue
		}
		position := seen.joined.PositionOf(place)
		if position < response.from {
			continue
		}
		if p := response.Before.value(position - response.from); p >= 0 {
			request.seqs = append(request.seqs, seq)
			request.correct = append(request.correct, seen.Fresh[place])
			request.served = append(request.served, p)
		}
	}
	return request
}

// runShadows processes the queued requests until ctx ends.
func (g *Gateway) runShadows(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case q := <-g.shadows.queue:
			if err := g.compareAnswers(ctx, q); err != nil {
				g.Logger.Debug("answers were not compared with the previous version", "model", q.model, "error", err)
			}
		}
	}
}

// compareAnswers gets the baseline's predictions for the answers of a request, and adds them to the comparison. Both
// versions are compared without the item statistics that they have learned from live answers, because one of them has
// had more time to learn.
func (g *Gateway) compareAnswers(ctx context.Context, q shadowRequest) error {
	if t, ok := g.trialOf(q.model); !ok || t != q.trial {
		return nil
	}
	baseline, err := g.replay(ctx, q, q.baseline)
	if err != nil {
		return err
	}

	// The served predictions include the candidate's live item statistics. If it has any, replay the answers without
	// them.
	candidate := q.served
	if g.itemStatsHash(q.model, q.candidate) != "" {
		candidate, err = g.replay(ctx, q, q.candidate)
		if err != nil {
			return err
		}
	}
	if t, _ := g.trialOf(q.model); t != q.trial {
		return nil // the trial has ended during the replay
	}

	student := advice.Hash(q.history.Student)
	g.shadows.withComparison(q.trial, func(c *shadow.Comparison) {
		for k, correct := range q.correct {
			if baseline[k] >= 0 && candidate[k] >= 0 {
				c.Add(student, shadow.Answer{Correct: correct, Candidate: candidate[k], Baseline: baseline[k]})
			}
		}
	})
	return nil
}

// replay returns a version's predictions for the answers of a request, without live item statistics. A negative value
// means that the version makes no prediction.
func (g *Gateway) replay(ctx context.Context, q shadowRequest, version int) ([]float64, error) {
	seen, err := g.timelineOf(ctx, q.model, version, q.history)
	if err != nil {
		return nil, err
	}
	if !slices.Equal(seen.FreshSeqs(), q.fresh) {
		return nil, errors.New("the baseline and candidate versions cannot be compared, because they read different courses")
	}
	query := stepQuery{brief: true, masteries: []string{}}
	response, positions, err := g.askVersion(ctx, q.model, version, seen, q.seqs, query)
	if err != nil {
		return nil, err
	}
	predictions := make([]float64, len(positions))
	for k, position := range positions {
		predictions[k] = response.Before.value(position - response.from)
	}
	return predictions, nil
}

// addComparison adds the current comparison to the candidate's live statistics.
func (g *Gateway) addComparison(model string, byVersion map[int]wire.LiveStats) {
	t, ok := g.trialOf(model)
	if !ok {
		return
	}
	stats, ok := byVersion[t.candidate]
	if !ok {
		return
	}
	g.shadows.withComparison(t, func(c *shadow.Comparison) { stats.Comparison = c.Result() })
	if stats.Comparison != nil {
		stats.Comparison.Version = t.baseline
		byVersion[t.candidate] = stats
	}
}
