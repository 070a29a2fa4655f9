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
// stateKey agree on the answers before a place.
type predictionInputs struct {
	model, scope, state string
	version             int
	seq, place          uint64
	time                int64 // distinguishes attempts that reuse a Seq after a restore
}

func newServedPredictions() *servedPredictions {
	return &servedPredictions{seed: maphash.MakeSeed(), slots: make([]servedPrediction, servedSlots)}
}

// hashInputs returns the hash of the predictionInputs of an attempt, and the attempt's position in the timeline.
func (s *servedPredictions) hashInputs(model string, version int, seen *timeline, seq uint64) (hash, place uint64, err error) {
	attempt, err := seen.PlaceOf(seq)
	if err != nil {
		return 0, 0, err
	}
	answer, err := seen.Answers(attempt, attempt+1)
	if err != nil {
		return 0, 0, err
	}
	place = seen.joined.PositionOf(attempt)
	return maphash.Comparable(s.seed, predictionInputs{model, seen.Scope().Key(), seen.stateKey(), version, seq, place, answer[0].Time}), place, nil
}

// keep stores the predictions for the attempts that a request added. An older replica returns none.
func (s *servedPredictions) keep(a *modelResponse) {
	for _, seq := range a.seen.FreshSeqs() {
		inputs, place, err := s.hashInputs(a.model.Name, a.model.Version, a.seen, seq)
		at := place - a.from
		if err != nil || place < a.from || at >= uint64(len(a.BeforeUncorrected)) {
			continue
		}
		s.mu.Lock()
		s.slots[seq%servedSlots] = servedPrediction{inputs, float32(a.BeforeUncorrected[at]), a.wasMastered(at)}
		s.mu.Unlock()
	}
}

// find returns the predictions before the attempts with the given Seqs, or nil if any of them is missing.
func (s *servedPredictions) find(model string, version int, seen *timeline, seqs []uint64) []attempts.Prediction {
	predictions := make([]attempts.Prediction, len(seqs))
	for k, seq := range seqs {
		inputs, _, err := s.hashInputs(model, version, seen, seq)
		s.mu.Lock()
		slot := s.slots[seq%servedSlots]
		s.mu.Unlock()
		if err != nil || slot.inputs != inputs {
			return nil
		}
		predictions[k].P = slot.p
		predictions[k].Mastered = slot.mastered
	}
	return predictions
}
