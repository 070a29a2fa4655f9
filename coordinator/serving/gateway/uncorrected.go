package gateway

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

// itemStatsHash returns the hash of the item statistics that a version has learned since its deployment, or "" if there are
// none.
func (g *Gateway) itemStatsHash(model string, version int) string {
	if q, ok := g.State.Read().ItemSums(model, version); ok {
		return q.Blob
	}
	return ""
}

// PredictedBefore returns the prediction that a version makes just before each of the given attempts, without its
// per-item corrections. seqs identifies the attempts, which must be part of history; there must be at least one.
// An excluded attempt has no prediction. If a replica must be asked, the request does not count in the live statistics, and
// has a low priority.
func (g *Gateway) PredictedBefore(ctx context.Context, name string, version int, history *attempts.Recorded, seqs []uint64) ([]attempts.Prediction, error) {
	seen, err := g.timelineOf(ctx, name, version, history)
	if err != nil {
		return nil, err
	}
	if seen.Scope().Key() != history.Scope().Key() {
		return nil, fmt.Errorf("the student's history was loaded for a different course or model than %s@%d; the model's manifest may be unreadable", name, version)
	}

	noPrediction := attempts.Prediction{P: -1}
	predictions := slices.Repeat([]attempts.Prediction{noPrediction}, len(seqs))
	included, indexes, err := seen.includedSeqs(seqs)
	if err != nil || len(included) == 0 {
		return predictions, err
	}
	before, err := g.predictedBefore(ctx, name, version, seen, included)
	if err != nil {
		return nil, err
	}
	for k, index := range indexes {
		predictions[index] = before[k]
	}
	return predictions, nil
}

// predictedBefore implements PredictedBefore for attempts that are not excluded.
func (g *Gateway) predictedBefore(ctx context.Context, name string, version int, seen *timeline, seqs []uint64) ([]attempts.Prediction, error) {
	if before := g.served.find(name, version, seen, seqs); before != nil {
		return before, nil
	}
	return g.askUncorrected(ctx, name, version, seen, seqs)
}

// newcomer is the student of PredictedForNewcomer. No student's ID has a zero byte.
const newcomer = "\x00newcomer"

// PredictedForNewcomer returns the predictions that a version makes for a student without answers, without its per-item
// corrections. The request does not count in the live statistics, and has a low priority.
func (g *Gateway) PredictedForNewcomer(ctx context.Context, name string, version int, questions []wire.Question) (p []float64, err error) {
	empty := &timeline{Recorded: attempts.NoAnswers(newcomer)}
	for chunk := range slices.Chunk(questions, maxQuestions) {
		query := stepQuery{questions: chunk, uncorrected: true, brief: true, masteries: []string{}}
		response, _, err := g.askVersion(ctx, name, version, empty, nil, query)
		if err != nil {
			return nil, err
		}
		p = append(p, response.Asked...)
	}
	return p, nil
}

// askUncorrected asks a replica for the result of predictedBefore.
func (g *Gateway) askUncorrected(ctx context.Context, name string, version int, seen *timeline, seqs []uint64) ([]attempts.Prediction, error) {
	seen, err := g.extendTimeline(ctx, name, version, seen)
	if err != nil {
		return nil, err
	}
	query := stepQuery{uncorrected: true, brief: true, masteries: []string{}}
	response, positions, err := g.askVersion(ctx, name, version, seen, seqs, query)
	if err != nil {
		return nil, err
	}

	predictions := make([]attempts.Prediction, len(positions))
	for k, position := range positions {
		index := position - response.from
		if index >= uint64(len(response.Before)) {
			return nil, fmt.Errorf("a replica returned no prediction for answer %d", position)
		}
		predictions[k].P = float32(response.Before.value(index))
		predictions[k].Mastered = response.wasMastered(index)
	}
	return predictions, nil
}

// extendTimeline returns the timeline of the student's whole history if seen is a prefix of it. The replica can then
// use its cached state instead of recomputing an earlier state. Otherwise it returns seen.
func (g *Gateway) extendTimeline(ctx context.Context, name string, version int, seen *timeline) (*timeline, error) {
	whole, err := seen.Whole()
	if err != nil {
		return nil, err
	}
	later, err := g.timelineOf(ctx, name, version, whole)
	if err != nil {
		return nil, err
	}
	if later.stateKey() == seen.stateKey() {
		return later, nil
	}
	return seen, nil
}

// askVersion asks a replica of a specific version about the attempts with the given Seqs. It also returns their
// positions in the timeline. The request does not count in the live statistics.
func (g *Gateway) askVersion(
	ctx context.Context, name string, version int, seen *timeline, seqs []uint64, query stepQuery,
) (*modelResponse, []uint64, error) {
	positions, err := seen.positionsOf(seqs)
	if err != nil {
		return nil, nil, err
	}

	// Request predictions from the earliest of the attempts onwards.
	from := seen.end()
	for _, position := range positions {
		from = min(from, position)
	}

	order := func(m *model) []*replica { return m.ofVersion(version).byStudent(seen.Student) }
	search := replicaSearch{
		g:          g,
		name:       name,
		batch:      true,
		retryLimit: retryTime,
		hedgeDelay: studentHedgeDelay,
		candidates: func() []*replica { return g.candidates(name, order) },
		prepare: func(_ context.Context, r *replica) (sendRequest, error) {
			send := func(ctx context.Context) (*replicaResponse, error) { return g.requestStep(ctx, r, seen, from, query) }
			return send, nil
		},
	}
	response, _, err := search.run(ctx)
	if err != nil {
		return nil, nil, err
	}
	if response.status != http.StatusOK {
		return nil, nil, fmt.Errorf("the model could not make a prediction: %s", errorMessage(response))
	}
	return response.decoded, positions, nil
}

// positionsOf returns the timeline positions of the attempts with the given Seqs.
func (t *timeline) positionsOf(seqs []uint64) (positions []uint64, err error) {
	for _, seq := range seqs {
		place, err := t.PlaceOf(seq)
		if err != nil {
			return nil, err
		}
		positions = append(positions, t.joined.PositionOf(place))
	}
	return positions, nil
}

// TimelineOf returns a student's answers as a version sees them, with the positions of the attempts that have the given Seqs.
func (g *Gateway) TimelineOf(ctx context.Context, name string, version int, history *attempts.Recorded, seqs []uint64) (*attempts.Timeline, error) {
	seen, err := g.timelineOf(ctx, name, version, history)
	if err != nil {
		return nil, err
	}
	positions := make(map[uint64]uint64, len(seqs))
	for _, seq := range seqs {
		place, err := seen.PlaceOf(seq)
		if err != nil {
			return nil, err
		}
		if !seen.joined.IsOmitted(place) {
			positions[seq] = seen.joined.PositionOf(place)
		}
	}
	key := seen.Scope().Key() + "\x00" + seen.stateKey()
	return &attempts.Timeline{Key: key, End: seen.end(), Positions: positions, Answers: seen.answers}, nil
}
