package attempts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// apiError returns an error that the API answers with the given code.
func apiError(code wire.Code, format string, args ...any) error {
	return &wire.Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// forgottenError returns the error for attempts of a student who is forgotten.
func forgottenError() error {
	return apiError(wire.CodeConflict, "this student was erased: the cluster no longer records their attempts")
}

// Record commits a student's attempts to the log, except those that are in it already, and returns her history up to
// the last of them. All are recorded, or none. It returns an error with wire.CodeConflict if an id was used for a
// different attempt before, or the student is forgotten. It blocks until the attempts are committed, and works on the
// leader only. From wire.LevelCourses on, the attempts are stored with the scope's model and course.
func (l *Log) Record(ctx context.Context, scope *Scope, student string, all []wire.Attempt) (*Recorded, error) {
	return l.record(ctx, scope, student, all, (*history).selectNew)
}

// Correct commits an attempt that takes the place of the one with its ID, as Record does. Without a time it keeps that
// of the first one. It returns an error with wire.CodeConflict if that one was about another question.
func (l *Log) Correct(ctx context.Context, scope *Scope, student string, a wire.Attempt) (*Recorded, error) {
	if l.State.Read().Level() < wire.LevelCorrections {
		return nil, apiError(wire.CodeConflict, "attempts cannot be corrected until the cluster upgrade is finished: see \"cohort operator upgrade status\"")
	}
	return l.record(ctx, scope, student, []wire.Attempt{a}, func(h *history, all []wire.Attempt) ([]wire.Attempt, error) {
		return h.selectCorrections(all, l.Now())
	})
}

// mostTries is how often attempts are compared with the log anew, because others have changed it meanwhile.
const mostTries = 5

// record commits those attempts that choose returns.
func (l *Log) record(
	ctx context.Context, scope *Scope, student string, all []wire.Attempt,
	choose func(*history, []wire.Attempt) ([]wire.Attempt, error),
) (*Recorded, error) {
	all = l.withoutWrongClocks(all)
	if scope != nil && l.State.Read().Level() >= wire.LevelCourses {
		for k := range all {
			all[k].Model, all[k].Course = scope.model, scope.Course
		}
	}
	for range mostTries {
		h, err := l.readHistory(ctx, scope, student)
		if err != nil {
			return nil, err
		}
		chosen, err := choose(h, all)
		if err != nil {
			return nil, err
		}
		index := uint64(0)
		level := l.State.Read().Level()
		if level >= wire.LevelCorrections {
			nameSubmissions(chosen)
		}
		if len(chosen) > 0 {
			after, err := h.after(chosen, l.Now())
			if err != nil {
				return nil, err
			}
			if index, err = l.append(ctx, chosen, after); err != nil {
				return nil, err
			}
			if h, err = l.readHistory(ctx, scope, student); err != nil {
				return nil, err
			}
		}
		if r, err := h.locate(l.State.Read(), all, index); r != nil || err != nil {
			if r != nil {
				r.NamesSender = index != 0 && level >= wire.LevelSenders
			}
			return r, err
		}
	}
	return nil, apiError(wire.CodeConflict, "other requests are changing the same attempts: send this request again")
}

// readHistory returns a student's history as of now.
func (l *Log) readHistory(ctx context.Context, scope *Scope, student string) (*history, error) {
	v := l.State.Read()
	if v.IsForgotten(student) { // a command would name the student in Raft's log
		return nil, forgottenError()
	}
	return l.historyOf(ctx, v, scope, student)
}

// selectNew returns the attempts that the log does not have.
func (h *history) selectNew(all []wire.Attempt) (chosen []wire.Attempt, err error) {
	for k, a := range all {
		versions, err := h.versionsOf(a.ID)
		if err != nil {
			return nil, err
		}
		if twice := slices.IndexFunc(chosen, func(b wire.Attempt) bool { return b.ID == a.ID }); twice >= 0 {
			e := entryOf(&chosen[twice], progress{})
			versions = append(versions, e)
		}
		switch {
		case len(versions) == 0:
			chosen = append(chosen, a)
		case slices.ContainsFunc(versions, func(e entry) bool { return e.isSame(&a) }): // it was sent again, maybe after a correction
		case versions[0].isSameQuestion(&a):
			return nil, apiError(wire.CodeConflict, "attempts[%d].id is already used by another attempt, for skill %q with correct=%t: to correct that attempt, send a PUT request to /v1/students/{student}/attempts/{id}", k, versions[0].Skill, versions[0].Correct)
		default:
			return nil, conflictError(k, &versions[0])
		}
	}
	return chosen, nil
}

// selectCorrections returns the attempts of which the log has another version, with its Seq, and those that it does not
// have.
func (h *history) selectCorrections(all []wire.Attempt, now time.Time) (chosen []wire.Attempt, err error) {
	for k, a := range all {
		e, ok, err := h.lookUp(a.ID)
		switch {
		case err != nil:
			return nil, err
		case ok && !e.isSameQuestion(&a):
			return nil, conflictError(k, &e)
		case ok && e.isSame(&a) && !repairsTime(&a, &e, now):
			continue
		case ok:
			a.Corrects, a.Model, a.Course = e.Seq, e.model, e.course // whoever sees the answer must see its correction
			if a.Time == 0 {
				a.Time = e.Time
			}
			a.Together = cmp.Or(a.Together, e.Together)
		}
		chosen = append(chosen, a)
	}
	return chosen, nil
}

// conflictError returns the error for attempt k of a request, whose id is that of an entry about another question.
func conflictError(k int, e *entry) error {
	question := fmt.Sprintf("skill %q", e.Skill)
	if e.Item != "" {
		question = fmt.Sprintf("item %q, %s", e.Item, question)
	}
	return apiError(wire.CodeConflict, "attempts[%d].id is already used by another attempt, for %s", k, question)
}

// locate returns the history up to the last of the given attempts. It returns nil if the log does not have all of them
// as they are. index is the Raft index of the command that added new ones.
func (h *history) locate(v *state.View, all []wire.Attempt, index uint64) (*Recorded, error) {
	sent, last := make([]sentAttempt, len(all)), uint64(0)
	for k := range all {
		versions, err := h.versionsOf(all[k].ID)
		if err != nil || !slices.ContainsFunc(versions, func(e entry) bool { return e.isSame(&all[k]) }) {
			return nil, err
		}
		e := versions[0]
		sent[k], last = sentAttempt{entry: e, skill: all[k].Skill}, max(last, e.Seq)
		if index != 0 && e.Corrects == 0 {
			at, ok := v.FindAttempt(h.Student, wire.AttemptKey(all[k].ID, e.course))
			sent[k].fresh = ok && at.Index == index
		}
	}
	return h.withRequest(last, sent)
}

// clockTolerance is how far the clock of whoever sends attempts may be ahead.
const clockTolerance = 15 * time.Minute

// HasWrongClock reports whether the time of an attempt can't be right. It is then recorded with the time at which it
// came in: the one who sent it may have the only copy.
func (l *Log) HasWrongClock(a *wire.Attempt) bool {
	return a.Time != 0 && (!value.Clock(a.Time) || a.Time > l.Now().Add(clockTolerance).UnixMicro())
}

// withoutWrongClocks returns the attempts without times that can't be right. What was sent is kept beside.
func (l *Log) withoutWrongClocks(all []wire.Attempt) []wire.Attempt {
	checked, marks := slices.Clone(all), l.State.Read().Level() >= wire.LevelCorrections
	for k := range checked {
		if a := &checked[k]; l.HasWrongClock(a) {
			if marks {
				a.Sent = a.Time
			}
			a.Time = 0
		}
		if !marks {
			checked[k].Together = ""
		}
	}
	return checked
}

// nameSubmissions sets Together of those attempts of a request that get the time at which they come in, if several were
// sent without a time or with the same wrong one: each gets a time of its own, so that times do not tell.
func nameSubmissions(all []wire.Attempt) {
	first := map[int64]*wire.Attempt{} // by the time that was sent
	for k := range all {
		a := &all[k]
		if a.Time != 0 || a.Together != "" {
			continue
		}
		if other := first[a.Sent]; other != nil {
			other.Together, a.Together = other.ID, other.ID
		} else {
			first[a.Sent] = a
		}
	}
}
