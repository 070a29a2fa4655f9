package attempts

import (
	"math"

	"cohort/coordinator/wire"
	"cohort/dataplane/value"
)

// Recorded is a student's history up to an entry of the log, and tells where the attempts of a request are in it. The
// answers are in order of time, as in an extraction of the log; those of equal time are as they came in. A place is the
// number of answers that come before one.
type Recorded struct {
	*history
	Seq       uint64          // later entries are left out
	From, End uint64          // places of the first attempt of the request, and after the last answer
	Fresh     map[uint64]bool // correctness by place, of the attempts that this request has added
	Skills    []string        // of the request's attempts
	// Disorder is the Seq of the newest entry that changed what came before it; 0: there is none. Between two histories
	// with the same one, the later only has more answers at its end.
	Disorder uint64
	// NamesSender reports whether the command that added the attempts says who sent them.
	NamesSender bool
	order       *ordered // nil: places are positions in the log
}

// upTo returns the history up to an entry.
func (h *history) upTo(seq uint64) (*Recorded, error) {
	r := &Recorded{history: h, Seq: seq, Fresh: map[uint64]bool{}}
	end, err := h.position(seq + 1)
	if r.End = end; err != nil || end == 0 || h.sum.Disorder == 0 {
		return r, err
	}
	last, err := h.entries(end-1, end)
	if err != nil || last[0].Disorder == 0 {
		return r, err
	}
	all, err := h.entries(0, end)
	if err != nil {
		return nil, err
	}
	r.Disorder, r.order = last[0].Disorder, orderEntries(all)
	r.End = uint64(len(r.order.answers))
	return r, nil
}

// all returns the whole history. It covers no request: From and End are the place of the student's next attempt.
func (h *history) all() (*Recorded, error) {
	r, err := h.upTo(math.MaxUint64 - 1)
	if err != nil {
		return nil, err
	}
	r.From = r.End
	return r, nil
}

// placeOf returns the place of the answer that an entry has or corrects.
func (r *Recorded) placeOf(seq uint64) (uint64, error) {
	if r.order != nil {
		return r.order.places[seq], nil
	}
	return r.position(seq)
}

// Answers returns the answers at the places from ≤ place < to.
func (r *Recorded) Answers(from, to uint64) ([]Answer, error) {
	if from > to || to > r.End {
		return nil, missingAttempts(from, to)
	}
	if r.order != nil {
		return r.order.answers[from:to:to], nil
	}
	return collect(r.history, from, to, func(e entry) Answer { return e.Answer })
}

// Logged is an attempt with an id that was looked for.
type Logged struct {
	Answer
	Seq       uint64
	Corrected bool // it has corrected another one
}

// Find returns the student's attempts with one of the given ids, by id, wherever they are in the log. Those up to the
// Seq after may be left out.
func (r *Recorded) Find(ids []string, after uint64) (map[string]Logged, error) {
	found := map[string]Logged{}
	add := func(id string, e *entry) { found[id] = Logged{e.Answer, e.Seq, e.Corrects != 0} }
	for _, id := range ids {
		if id == "" {
			continue // attempts have ids
		}
		if k, ok := r.ids[id]; ok {
			add(id, &r.tail[k])
			continue
		}
		if after >= r.through {
			continue
		}
		e, ok, err := r.newestOf(id)
		if err != nil {
			return nil, err
		}
		if ok {
			add(id, &e)
		}
	}
	return found, nil
}

// isSameQuestion reports whether an attempt is about the skill and the item of an entry. It ignores the decimals of whole
// numbers, because older entries have the JSON number 12.0 as it was written.
func (e *entry) isSameQuestion(a *wire.Attempt) bool {
	return value.ID(e.Skill) == value.ID(a.Skill) && value.ID(e.Item) == value.ID(a.Item)
}

// isSame reports whether an attempt says what an entry says.
func (e *entry) isSame(a *wire.Attempt) bool { return e.isSameQuestion(a) && e.Correct == a.Correct }
