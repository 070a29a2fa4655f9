package attempts

import "context"

// HistoryThrough returns a student's history in a scope up to an entry of the log.
func (l *Log) HistoryThrough(ctx context.Context, scope *Scope, student string, seq uint64) (*Recorded, error) {
	if l.isStale() {
		return nil, errStaleIndex
	}
	h, err := l.historyOf(ctx, l.State.Read(), scope, student)
	if err != nil {
		return nil, err
	}
	if h.unreadable != nil {
		return nil, h.unreadable
	}
	return h.upTo(seq)
}

// Whole returns the whole history of which r is a part.
func (r *Recorded) Whole() (*Recorded, error) { return r.all() }

// PlaceOf returns the place of the answer that an entry has or corrects.
func (r *Recorded) PlaceOf(seq uint64) (uint64, error) { return r.placeOf(seq) }

// Corrected returns the Seq of the entry that an entry replaces; 0 if there is none, or it was written off.
func (r *Recorded) Corrected(seq uint64) (uint64, error) {
	e, err := r.entryAt(seq)
	return e.Corrects, err
}

// Version returns the outcome of an entry, and the Seq of the first one that it corrects, or its own.
func (r *Recorded) Version(seq uint64) (first uint64, right bool, err error) {
	e, err := r.entryAt(seq)
	if err != nil {
		return 0, false, err
	}
	right = e.Correct
	for e.Corrects != 0 {
		if e, err = r.entryAt(e.Corrects); err != nil {
			return 0, false, err
		}
	}
	return e.Seq, right, nil
}
