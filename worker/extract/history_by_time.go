package extract

import (
	"context"
	"hash/maphash"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/join"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/value"
)

// coveredReason is the reason given for dropping a row of the history file; see loggedAnswers.covers.
const coveredReason = "the attempt log has this answer, or an earlier answer of the student"

// loggedAnswers indexes the attempt log, to find the answers of a history file that the log also has.
type loggedAnswers struct {
	seed     maphash.Seed
	first    map[string]int64         // the time of the attempt that was logged first, by student
	attempts map[uint64]loggedAttempt // by the hash of the student and the ID
}

type loggedAttempt struct {
	skill              uint64 // the hash of the skill
	correct, corrected bool
}

func newLoggedAnswers() *loggedAnswers {
	return &loggedAnswers{seed: maphash.MakeSeed(), first: map[string]int64{}, attempts: map[uint64]loggedAttempt{}}
}

func (l *loggedAnswers) hash(a, b string) uint64 { return maphash.Comparable(l.seed, [2]string{a, b}) }

// add indexes the next entry of the log. A second entry with the same ID is a correction.
func (l *loggedAnswers) add(e dataplane.Event) error {
	if _, ok := l.first[e.Student]; !ok && value.IsPlausibleDate(e.Time) {
		l.first[strings.Clone(e.Student)] = e.Time
	}
	key := l.hash(e.Student, e.ID)
	_, corrected := l.attempts[key]
	l.attempts[key] = loggedAttempt{skill: l.hash(e.Skill, ""), correct: e.Correct, corrected: corrected}
	return nil
}

// covers reports whether the attempt log supersedes an answer in the history file. The log is assumed to
// have all of a student's answers since the first attempt that it received. An attempt that arrives later with an
// earlier time does not move that limit. An answer before the limit is superseded if the log has an attempt with the
// same ID, skill and outcome. If only the ID matches, the answers are different, and covers clears e.ID.
func (l *loggedAnswers) covers(e *dataplane.Event) bool {
	if first, ok := l.first[e.Student]; ok && e.Time >= first {
		return true
	}
	a, ok := l.attempts[l.hash(e.Student, e.ID)]
	if ok && (a.skill != l.hash(e.Skill, "") || (a.correct != e.Correct && !a.corrected)) {
		e.ID = ""
		ok = false
	}
	return ok
}

// readUntilFirstAttempts reads the answers of the file that precede each student's first attempt, and then the attempt
// log. It is the rule of the stage versions below featurelevel.JoinedAnswers, whose datasets must still be reproduced.
func (r *reading) readUntilFirstAttempts(ctx context.Context, readLog func(*table.Reader) error) error {
	logged := newLoggedAnswers()
	if err := readLog(&table.Reader{Mapper: r.reader.Mapper, Emit: logged.add, Reject: func(lake.Reject) error { return nil }}); err != nil {
		return err
	}
	deliver := r.reader.Placed
	if deliver == nil {
		deliver = func(e *dataplane.Event, _ func() string) error { return r.records.Add(*e) }
	}
	newest := int64(0)
	r.history.file.Placed = func(read *dataplane.Event, at func() string) error {
		e := *read
		newest = max(newest, e.Time)
		if logged.covers(&e) {
			r.history.file.Stats.Discard(coveredReason, at)
			return nil
		}
		return deliver(&e, at)
	}
	if err := r.c.readUpload(ctx, r.history.file); err != nil {
		return err
	}
	r.reader.Placed = func(read *dataplane.Event, at func() string) error {
		e := *read
		if r.history.file.Stats.Rows > 0 && !value.IsPlausibleDate(newest) {
			e.Time = join.NumberAfter(newest, e.Time) // the file has sequence numbers instead of dates, so number the attempts after the file's last answer
		}
		return deliver(&e, at)
	}
	return readLog(r.reader)
}
