package attempts

import (
	"math"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Recorded is a student's history as one model version sees it (see Scope), up to a given log entry. It also records
// where the attempts of one request are in that history.
//
// The answers are sorted by time, as in an extraction of the log, and ties are in arrival order. The place of an answer
// is its zero-based index in this order.
type Recorded struct {
	*history
	Seq       uint64          // log entries after this Seq are excluded
	From, End uint64          // From is the lowest place of the request's attempts; End is the number of answers
	Fresh     map[uint64]bool // correctness of the attempts that this request added, by place
	Skills    []string        // the model's input skill for each of the request's attempts
	// Disorder is the Seq of the newest late answer or correction, or 0 if there is none. If two histories of a student
	// have the same Disorder, the earlier history is a prefix of the later history.
	Disorder uint64
	// NamesSender reports whether the command that added the attempts records their sender.
	NamesSender bool
	order       timeOrder
	all         sharedList[Answer]
	sent        []sentAttempt
}

// NoAnswers returns the history of a student who has no attempts.
func NoAnswers(student string) *Recorded { return &Recorded{history: &history{Student: student}} }

// sentAttempt is an attempt of a request.
type sentAttempt struct {
	entry
	skill string // as the request spells it
	fresh bool   // this request added the attempt; it is not a retry
}

// upTo returns the history up to and including the entry with the given Seq.
func (h *history) upTo(seq uint64) (*Recorded, error) {
	entries, err := h.rankOf(seq + 1)
	if err != nil {
		return nil, err
	}
	newest, err := h.NewestSeq()
	if err != nil {
		return nil, err
	}
	disorder := h.selected.disorderUpTo(min(seq, newest))
	order, err := h.orderThrough(disorder)
	if err != nil {
		return nil, err
	}
	return &Recorded{history: h, Seq: seq, End: entries - order.replaced(), Fresh: map[uint64]bool{}, Disorder: disorder, order: order}, nil
}

// withRequest is like upTo, but also sets Skills, From and Fresh from a request's attempts. Attempts outside the scope
// count only for Skills. From equals End if no attempt is in the scope.
func (h *history) withRequest(seq uint64, sent []sentAttempt) (*Recorded, error) {
	r, err := h.upTo(seq)
	if err != nil {
		return nil, err
	}
	r.From = r.End
	r.sent = sent
	for k := range sent {
		a := &sent[k]
		r.Skills = append(r.Skills, h.scope.InputSkill(a.skill, a.Skills))
		if !h.scope.includesEntry(&a.entry) {
			continue
		}
		place, err := r.placeOf(a.Seq)
		if err != nil {
			return nil, err
		}
		r.From = min(r.From, place)
		if a.fresh {
			r.Fresh[place] = a.Correct
		}
	}
	return r, nil
}

// In returns the student's history up to the same log entry as r, but in another scope.
func (r *Recorded) In(scope *Scope) (*Recorded, error) {
	if scope.Key() == r.scope.Key() {
		return r, r.scopeErr
	}
	h := *r.history
	h.scopeErr = h.setScope(scope)
	if h.scopeErr != nil {
		return nil, h.scopeErr
	}
	return h.withRequest(r.Seq, r.sent)
}

// FreshSeqs returns the Seqs of the attempts that the request added. It omits corrections and attempts outside the
// scope.
func (r *Recorded) FreshSeqs() (seqs []uint64) {
	for k := range r.sent {
		a := &r.sent[k]
		if a.fresh && a.Corrects == 0 && r.scope.includesEntry(&a.entry) {
			seqs = append(seqs, a.Seq)
		}
	}
	return seqs
}

// Scope returns the scope of the history.
func (r *Recorded) Scope() *Scope { return r.scope }

// whole returns the whole history. The result is not tied to a request, so From and End both equal the number of answers.
func (h *history) whole() (*Recorded, error) {
	const maxSeq = math.MaxUint64 - 1 // upTo adds 1, which must not overflow
	return h.withRequest(maxSeq, nil)
}

// placeOf returns the place of the answer that an entry records or corrects. The entry must be in the scope.
func (r *Recorded) placeOf(seq uint64) (uint64, error) {
	rank, err := r.rankOf(seq)
	return r.order.placeAt(rank), err
}

// Answers returns the answers at the places [from, to). The caller must not change them.
func (r *Recorded) Answers(from, to uint64) ([]Answer, error) {
	isMostOfLongHistory := from <= to/2 && to == r.End && to > minShared
	if !isMostOfLongHistory {
		return r.readAnswers(from, to)
	}
	all, err := r.all.get(func() ([]Answer, error) { return r.readAnswers(0, to) })
	if err != nil {
		return nil, err
	}
	return all[from:], nil
}

func (r *Recorded) readAnswers(from, to uint64) ([]Answer, error) {
	return collectAnswers(r, from, to, func(e *entry, a *Answer) {
		*a = e.Answer
		a.Skill = r.scope.InputSkill(a.Skill, a.Skills)
	})
}

// collectAnswers converts the newest entry of each answer at the places [from, to).
func collectAnswers[T any](r *Recorded, from, to uint64, convert func(e *entry, result *T)) ([]T, error) {
	if from > to || to > r.End {
		return nil, missingAttemptsError(from, to)
	}
	loaded, err := r.preload(to - from)
	if err != nil {
		return nil, err
	}
	results := make([]T, to-from)
	place := from
	add := func(e *entry) {
		convert(e, &results[place-from])
		place++
	}
	for place < to { // each iteration reads answers that are also consecutive in the log
		rank := r.order.rankAt(place)
		length := uint64(1)
		for place+length < to && r.order.rankAt(place+length) == rank+length {
			length++
		}
		if err := loaded.visitSelected(rank, rank+length, add); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// Logged is a log entry that Find returns.
type Logged struct {
	Answer
	Seq       uint64
	Corrected bool // the entry is a correction
}

// Find looks up a dataset's answer IDs among the student's attempts in the scope. For each ID, it returns the original
// attempt and all corrections, including entries beyond r.Seq. A dataset adds dataplane.ForeignIDSuffix to the IDs from
// other courses, so Find removes that suffix when it searches those courses.
//
// The caller has already seen the entries whose Seq is at most after, so Find may omit them.
func (r *Recorded) Find(ids []string, after uint64) (map[string][]Logged, error) {
	found := map[string][]Logged{}
	needsIndex := after < r.through // the index may have entries that the caller has not seen
	for _, course := range r.selected.courses {
		isOwnCourse := course == r.scope.course()
		suffix := dataplane.ForeignIDSuffix(course)
		for _, id := range ids {
			if id == "" { // every attempt has an ID, so an empty ID cannot match
				continue
			}
			loggedID := id
			if !isOwnCourse {
				loggedID = strings.TrimSuffix(id, suffix)
			}
			key := wire.AttemptKey(loggedID, course)
			if !needsIndex && r.findInTail(loggedID, course) == nil {
				continue
			}

			versions, err := r.appendVersions(found[id], key, after)
			if err != nil {
				return nil, err
			}
			if len(versions) > 0 {
				found[id] = versions
			}
		}
	}
	return found, nil
}

// appendVersions appends the entries in the scope that have the given wire.AttemptKey, newest first. It does not follow
// a correction to an entry whose Seq is at most after.
func (r *Recorded) appendVersions(to []Logged, key string, after uint64) ([]Logged, error) {
	e, ok, err := r.newestOf(key)
	if err != nil || !ok {
		return to, err
	}
	for {
		if r.scope.includesEntry(&e) {
			to = append(to, Logged{Answer: e.Answer, Seq: e.Seq, Corrected: e.Corrects != 0})
		}
		if e.Corrects <= after { // also true for an original attempt, whose Corrects is 0
			return to, nil
		}
		e, err = r.entryAt(e.Corrects)
		if err != nil {
			return nil, err
		}
	}
}

// isSameQuestion reports whether an attempt has the same skill and item as the entry. It treats 12 and 12.0 as equal,
// because older entries store JSON numbers as the client wrote them. It compares lists of skills by their combined names,
// because entries below featurelevel.StudentProgress have nothing else.
func (e *entry) isSameQuestion(a *wire.Attempt) bool {
	return value.ID(e.Skill) == value.ID(a.Skill) && value.ID(e.Item) == value.ID(a.Item)
}

// isSame reports whether an attempt has the same question and correctness as the entry.
func (e *entry) isSame(a *wire.Attempt) bool { return e.isSameQuestion(a) && e.Correct == a.Correct }
