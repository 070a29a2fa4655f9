package gateway

import (
	"context"
	"errors"
	"slices"
	"sync"

	"cohort/coordinator/scheduler/shadow"
	"cohort/coordinator/serving/advice"
	"cohort/coordinator/serving/attempts"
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
	seqs    []uint64 // the part of fresh that it has predicted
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
	return t, t.baseline != 0 && d.Spec.Calibration > 0
}

// queueShadow queues a request's new attempts so that the baseline version predicts them too. It does so only if the
// candidate version served the request.
func (g *Gateway) queueShadow(a *modelResponse) {
	t, wanted := g.trialOf(a.model.Name)
	if !wanted || t.candidate != a.model.Version {
		return
	}
	g.shadows.withComparison(t, func(c *shadow.Comparison) { wanted = c.Wants(advice.Hash(a.seen.Student)) })
	if !wanted {
		return
	}
	q := shadowRequest{trial: t, history: a.seen.Recorded, fresh: a.seen.FreshSeqs()}
	for _, seq := range q.fresh {
		attempt, err := a.seen.PlaceOf(seq)
		place := a.seen.joined.PositionOf(attempt)
		if p := a.Before.value(place - a.from); err == nil && place >= a.from && p >= 0 {
			q.seqs = append(q.seqs, seq)
			q.correct = append(q.correct, a.seen.Fresh[attempt])
			q.served = append(q.served, p)
		}
	}
	if len(q.seqs) > 0 {
		select {
		case g.shadows.queue <- q:
		default: // drop the request if the queue is full, because students must not wait for the comparison
		}
	}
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
	candidate := q.served
	if g.itemStatsHash(q.model, q.candidate) != "" {
		candidate, err = g.replay(ctx, q, q.candidate)
	}
	if t, _ := g.trialOf(q.model); err != nil || t != q.trial {
		return err
	}
	g.shadows.withComparison(q.trial, func(c *shadow.Comparison) {
		for k, correct := range q.correct {
			if baseline[k] >= 0 && candidate[k] >= 0 {
				c.Add(advice.Hash(q.history.Student), shadow.Answer{Correct: correct, Candidate: candidate[k], Baseline: baseline[k]})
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
		return nil, errors.New("the versions read different courses")
	}
	a, places, err := g.askVersion(ctx, q.model, version, seen, q.seqs, stepQuery{brief: true, masteries: []string{}})
	if err != nil {
		return nil, err
	}
	predictions := make([]float64, len(places))
	for k, place := range places {
		predictions[k] = a.Before.value(place - a.from)
	}
	return predictions, nil
}

// addComparison adds the current comparison to the candidate's live statistics.
func (g *Gateway) addComparison(model string, all map[int]wire.LiveStats) {
	t, ok := g.trialOf(model)
	stats, serves := all[t.candidate]
	if !ok || !serves {
		return
	}
	g.shadows.withComparison(t, func(c *shadow.Comparison) { stats.Comparison = c.Result() })
	if stats.Comparison != nil {
		stats.Comparison.Version = t.baseline
		all[t.candidate] = stats
	}
}
