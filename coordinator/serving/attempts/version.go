package attempts

import "context"

// HistoryThrough returns a student's history in a scope, up to and including the log entry with the given Seq. The
// history is joined with exported answers by the rule that applied when that entry was recorded, so that an erasure can
// reproduce the predictions that were made then. It returns errStaleIndex while the index may still have attempts of a
// lost segment.
func (l *Log) HistoryThrough(ctx context.Context, scope *Scope, student string, seq uint64) (*Recorded, error) {
	if l.isStale() {
		return nil, errStaleIndex
	}
	v := l.State.Read()
	h, err := l.historyOf(ctx, v, scope, student)
	if err != nil {
		return nil, err
	}
	if h.scopeErr != nil {
		return nil, h.scopeErr
	}
	log := v.AttemptLog()
	h.JoinsByIdentity = log.JoinedFrom != 0 && seq >= log.JoinedFrom
	h.MatchesRegrades = log.MatchedFrom != 0 && seq >= log.MatchedFrom
	h.IsReplay = true
	return h.upTo(seq)
}

// Whole returns the whole history of which r is a part.
func (r *Recorded) Whole() (*Recorded, error) { return r.whole() }

// PlaceOf returns the index in the history of the answer that the entry with the given Seq records or corrects.
func (r *Recorded) PlaceOf(seq uint64) (uint64, error) { return r.placeOf(seq) }

// CorrectedSeq takes the Seq of a correction and returns the Seq of the entry that it corrects. It returns 0 if the entry
// is not a correction, or if the corrected entry was in a lost segment.
func (r *Recorded) CorrectedSeq(seq uint64) (uint64, error) {
	e, err := r.entryAt(seq)
	return e.Corrects, err
}

// Version describes one version of an answer: the entry with the given Seq. originalSeq is the Seq of the original
// answer, which differs from seq only if the entry is a correction. isCorrect is the correctness that the given entry
// records.
func (r *Recorded) Version(seq uint64) (originalSeq uint64, isCorrect bool, err error) {
	e, err := r.entryAt(seq)
	if err != nil {
		return 0, false, err
	}
	isCorrect = e.Correct
	for e.Corrects != 0 {
		e, err = r.entryAt(e.Corrects)
		if err != nil {
			return 0, false, err
		}
	}
	return e.Seq, isCorrect, nil
}
