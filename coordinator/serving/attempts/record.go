package attempts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/table/value"
)

// apiError returns an API error with the given code.
func apiError(code wire.Code, format string, args ...any) error {
	return &wire.Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// forgottenError returns the error for attempts of an erased student.
func forgottenError() error {
	return apiError(wire.CodeConflict, "this student was erased: the cluster no longer records their attempts")
}

// Record atomically commits a student's attempts to the log, and skips attempts that are already recorded. It returns
// the student's history up to the last of the attempts. It blocks until the attempts are committed, and works only on
// the leader.
//
// It returns an error with wire.CodeConflict if an ID already belongs to a different attempt, or if the student was
// erased. At feature level featurelevel.Courses and above, the attempts are stored with the scope's model and course.
func (l *Log) Record(ctx context.Context, scope *Scope, student string, all []wire.Attempt) (*Recorded, error) {
	return l.record(ctx, scope, student, all, (*history).selectNew)
}

// Correct is like Record, but the attempt replaces the recorded attempt with the same ID. A correction without a time
// keeps the time of the recorded attempt. Correct returns an error with wire.CodeConflict if the recorded attempt is
// for another question.
func (l *Log) Correct(ctx context.Context, scope *Scope, student string, a wire.Attempt) (*Recorded, error) {
	if l.State.Read().Level() < featurelevel.Corrections {
		return nil, apiError(wire.CodeConflict, "attempts cannot be corrected until the cluster upgrade is finished: see \"cohort operator upgrade status\"")
	}
	a.Amends = l.State.Read().Level() >= featurelevel.JoinedAnswers
	return l.record(ctx, scope, student, []wire.Attempt{a}, func(h *history, all []wire.Attempt) ([]wire.Attempt, error) {
		return h.selectCorrections(all, l.Now())
	})
}

// maxTries limits how often record starts again because concurrent requests have changed the same attempts.
const maxTries = 5

// record commits the attempts that choose selects.
func (l *Log) record(
	ctx context.Context, scope *Scope, student string, all []wire.Attempt,
	choose func(*history, []wire.Attempt) ([]wire.Attempt, error),
) (*Recorded, error) {
	all = l.withoutWrongClocks(all)
	annotate(all, scope, l.State.Read().Level())
	for range maxTries {
		h, err := l.readHistory(ctx, scope, student, nil)
		if err != nil {
			return nil, err
		}
		chosen, err := choose(h, all)
		if err != nil {
			return nil, err
		}
		index := uint64(0)
		level := l.State.Read().Level()
		if level >= featurelevel.Corrections {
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
			if h, err = l.readHistory(ctx, scope, student, h); err != nil {
				return nil, err
			}
		}
		if r, err := h.locate(l.State.Read(), all, index); r != nil || err != nil {
			if r != nil {
				r.NamesSender = index != 0 && level >= featurelevel.Senders
			}
			return r, err
		}
	}
	return nil, apiError(wire.CodeConflict, "other requests are changing the same attempts: send this request again")
}

// annotate sets the fields of the attempts that the coordinator determines, as far as the feature level allows.
func annotate(all []wire.Attempt, scope *Scope, level int) {
	for k := range all {
		if level >= featurelevel.JoinedAnswers {
			all[k].Untimed = all[k].Time == 0
		}
		if scope != nil && level >= featurelevel.Courses {
			all[k].Model = scope.model
			all[k].Course = scope.Course
		}
	}
}

// readHistory returns a student's history as of now. earlier is nil, or the same history as of an earlier time.
func (l *Log) readHistory(ctx context.Context, scope *Scope, student string, earlier *history) (*history, error) {
	v := l.State.Read()
	if v.IsForgotten(student) { // reject early, because proposing a command would write the erased student's ID to the Raft log
		return nil, forgottenError()
	}
	if earlier == nil || !indexFits(earlier.through, v) || earlier.Lost != l.lost.Load() {
		return l.historyOf(ctx, v, scope, student)
	}
	h := *earlier // no segment has been sealed since, so only the tail has changed
	return h.withTail(v, scope)
}

// selectNew returns the attempts that are not in the log yet.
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
		case slices.ContainsFunc(versions, func(e entry) bool { return e.isSame(&a) }): // a retry, possibly after a correction
		case versions[0].isSameQuestion(&a):
			return nil, apiError(wire.CodeConflict, "attempts[%d].id is already used by another attempt, for skill %q with correct=%t: to correct that attempt, send a PUT request to /v1/students/{student}/attempts/{id}", k, versions[0].Skill, versions[0].Correct)
		default:
			return nil, conflictError(k, &versions[0])
		}
	}
	return chosen, nil
}

// selectCorrections returns the attempts that are new or that differ from their recorded version. For the latter, it
// sets Corrects to the Seq of the recorded version.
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
			// Every scope that includes the answer must include its correction.
			a.Corrects = e.Seq
			a.Model = e.model
			a.Course = e.course
			a.Amends = false
			if a.Time == 0 {
				a.Time = e.Time
				a.Untimed = e.marks&markUntimed != 0
			}
			a.Together = cmp.Or(a.Together, e.Together)
		}
		chosen = append(chosen, a)
	}
	return chosen, nil
}

// conflictError returns the error for attempt k of a request, whose ID already belongs to entry e for another question.
func conflictError(k int, e *entry) error {
	question := fmt.Sprintf("skill %q", e.Skill)
	if e.Item != "" {
		question = fmt.Sprintf("item %q, %s", e.Item, question)
	}
	return apiError(wire.CodeConflict, "attempts[%d].id is already used by another attempt, for %s", k, question)
}

// locate returns the history up to the last of the given attempts. It returns nil if any of them is missing from the
// log or was recorded with different content. index is the Raft index of the command that added the new attempts.
func (h *history) locate(v *state.View, all []wire.Attempt, index uint64) (*Recorded, error) {
	sent := make([]sentAttempt, len(all))
	last := uint64(0)
	for k := range all {
		versions, err := h.versionsOf(all[k].ID)
		if err != nil || !slices.ContainsFunc(versions, func(e entry) bool { return e.isSame(&all[k]) }) {
			return nil, err
		}
		e := versions[0]
		sent[k] = sentAttempt{entry: e, skill: all[k].Skill}
		last = max(last, e.Seq)
		if index != 0 && e.Corrects == 0 {
			at, ok := v.FindAttempt(h.Student, wire.AttemptKey(all[k].ID, e.course))
			sent[k].fresh = ok && at.Index == index
		}
	}
	return h.withRequest(last, sent)
}

// clockTolerance is how far a client's clock may be ahead of this machine's clock.
const clockTolerance = 15 * time.Minute

// HasWrongClock reports whether an attempt's time is implausible. Such an attempt is recorded with its arrival time
// instead of being rejected, because the client may have the only copy.
func (l *Log) HasWrongClock(a *wire.Attempt) bool {
	return a.Time != 0 && (!value.Clock(a.Time) || a.Time > l.Now().Add(clockTolerance).UnixMicro())
}

// withoutWrongClocks returns a copy of the attempts in which implausible times are set to 0. At feature level
// featurelevel.Corrections and above, it keeps the original time in Sent. Below that level, it also clears every attempt's
// Together field.
func (l *Log) withoutWrongClocks(all []wire.Attempt) []wire.Attempt {
	checked := slices.Clone(all)
	marks := l.State.Read().Level() >= featurelevel.Corrections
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

// nameSubmissions gives a common Together value to the attempts of one request that have no time, or the same
// implausible time. This marks them as simultaneous. Their times cannot do so, because each attempt will get a distinct
// arrival time.
func nameSubmissions(all []wire.Attempt) {
	first := map[int64]*wire.Attempt{} // the first such attempt, keyed by the time that the client sent
	for k := range all {
		a := &all[k]
		if a.Time != 0 || a.Together != "" {
			continue
		}
		if other := first[a.Sent]; other != nil {
			other.Together = other.ID
			a.Together = other.ID
		} else {
			first[a.Sent] = a
		}
	}
}
