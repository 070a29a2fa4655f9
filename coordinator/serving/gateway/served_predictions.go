package gateway

import (
	"hash/maphash"
	"sync"

	"cohort/coordinator/serving/attempts"
)

// servedSlots is the number of recent attempts whose predictions are kept. It is several times the log's maximum tail.
const servedSlots = 1 << 16

// servedPredictions keeps the uncorrected prediction that a replica made before each recent attempt. When the attempt is
// sealed, PredictedBefore then needs no second step. It is only a cache: a replica would return the same values.
type servedPredictions struct {
	seed  maphash.Seed
	mu    sync.Mutex         // guards slots
	slots []servedPrediction // indexed by Seq modulo servedSlots
}

type servedPrediction struct {
	inputs   uint64 // hash of predictionInputs, so that no student ID stays in memory
	p        float32
	mastered bool
}

// predictionInputs identifies everything that the prediction before an attempt depends on. Timelines with the same
// stateKey agree on the answers before a position.
type predictionInputs struct {
	model, scope, state string
	version             int
	seq, position       uint64
	time                int64 // distinguishes attempts that reuse a Seq after a restore
}

func newServedPredictions() *servedPredictions {
	return &servedPredictions{seed: maphash.MakeSeed(), slots: make([]servedPrediction, servedSlots)}
}

// hashInputs returns the hash of the predictionInputs of an attempt, and the attempt's position in the timeline.
func (s *servedPredictions) hashInputs(model string, version int, seen *timeline, seq uint64) (hash, position uint64, err error) {
	place, err := seen.PlaceOf(seq)
	if err != nil {
		return 0, 0, err
	}
	answers, err := seen.Answers(place, place+1)
	if err != nil {
		return 0, 0, err
	}
	position = seen.joined.PositionOf(place)
	inputs := predictionInputs{
		model:    model,
		scope:    seen.Scope().Key(),
		state:    seen.stateKey(),
		version:  version,
		seq:      seq,
		position: position,
		time:     answers[0].Time,
	}
	return maphash.Comparable(s.seed, inputs), position, nil
}

// keep stores the uncorrected predictions for the attempts that a request added. It skips the attempts for which the
// response has none.
func (s *servedPredictions) keep(response *modelResponse) {
	for _, seq := range response.timeline.FreshSeqs() {
		inputs, position, err := s.hashInputs(response.model.Name, response.model.Version, response.timeline, seq)
		if err != nil || position < response.from {
			continue
		}
		index := position - response.from
		if index >= uint64(len(response.BeforeUncorrected)) {
			continue
		}
		prediction := servedPrediction{
			inputs:   inputs,
			p:        float32(response.BeforeUncorrected[index]),
			mastered: response.wasMastered(index),
		}
		s.mu.Lock()
		s.slots[seq%servedSlots] = prediction
		s.mu.Unlock()
	}
}

// find returns the predictions before the attempts with the given Seqs, or nil if any of them is missing.
func (s *servedPredictions) find(model string, version int, seen *timeline, seqs []uint64) []attempts.Prediction {
	predictions := make([]attempts.Prediction, len(seqs))
	for k, seq := range seqs {
		inputs, _, err := s.hashInputs(model, version, seen, seq)
		if err != nil {
			return nil
		}
		s.mu.Lock()
		slot := s.slots[seq%servedSlots]
		s.mu.Unlock()
		if slot.inputs != inputs { // the slot is empty, belongs to another attempt, or is outdated
			return nil
		}
		predictions[k].P = slot.p
		predictions[k].Mastered = slot.mastered
	}
	return predictions
}
