package state

import (
	"slices"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// The attempt log has two parts. The tail holds the recent attempts and is stored in the state. Older attempts are
// sealed into segments, which are blobs.
//
// An attempt is identified by its student, course and ID, and duplicates are ignored. Deduplication covers the tail and
// the newest KeepKnown sealed attempts. (A gateway that has indexed the segments recognizes all duplicates, and does
// not forward them.)

// attempt is an attempt in the tail of the log.
type attempt struct {
	wire.Attempt
	Index uint64 `json:"index"`   // Raft index of the command that appended it
	Come  int64  `json:"come_ms"` // when it was appended, Unix milliseconds
}

// key returns the attempt's key in an index by student. It returns nil if the student was erased, in which case the
// attempt is only a placeholder in the log.
func (a *attempt) key(rest []byte) []byte {
	if a.Student == "" {
		return nil
	}
	return append(textKey(a.Student), rest...)
}

// attemptLog returns the attempt log's metadata, such as its last position and its last sealed position.
func attemptLog(txn *memdb.Txn) wire.AttemptLog {
	if l := firstRecord[wire.AttemptLog](txn, tableLog, "id", "log"); l != nil {
		return *l
	}
	return wire.AttemptLog{}
}

// appendAttempts appends the attempts that are not in the log yet, in the given order. It silently skips attempts of
// erased students, and whole requests that conflict with the log. The sender detects this by reading the log.
func (t *tx) appendAttempts(c wire.AppendAttempts) (string, *wire.Error) {
	for k, a := range c.Attempts {
		if a.ID == "" || a.Student == "" || a.Skill == "" {
			return "", refuseWith(wire.CodeInvalid, "attempts[%d]: an id, a student and a skill are needed", k)
		}
	}
	l := attemptLog(t.Txn)
	salts := forgottenSalts(t.Txn)
	rest := c.Attempts
	for k, n := range c.Requests {
		if n < 0 || n > len(rest) {
			return "", refuseWith(wire.CodeInvalid, "requests of more than %d attempts", len(c.Attempts))
		}
		if !t.contradictsLog(rest[:n]) {
			after := int64(0)
			if k < len(c.After) {
				after = c.After[k]
			}
			t.appendRequest(&l, salts, rest[:n], after)
		}
		rest = rest[n:]
	}
	t.appendRequest(&l, salts, rest, 0)
	t.put(tableLog, &l)
	return "", nil
}

// appendRequest appends the attempts of one request, skipping duplicates and erased students.
func (t *tx) appendRequest(l *wire.AttemptLog, salts [][]byte, request []wire.Attempt, after int64) {
	for _, a := range request {
		if _, logged := findAttempt(t.Txn, a.Student, a.Key()); (logged && a.Corrects == 0) || isForgotten(t.Txn, salts, a.Student) {
			continue
		}
		l.Last++
		a.Seq = l.Last
		if a.Time == 0 {
			a.Time = t.assignTime(l, after)
			after = max(after, a.Time)
		}
		if l.Oldest == 0 {
			l.Oldest = t.now
		}
		if l.JoinedFrom == 0 && t.level() >= featurelevel.JoinedAnswers {
			l.JoinedFrom = a.Seq
		}
		t.put(tableAttempts, &attempt{a, t.index, t.now})
	}
}

// maxClockLag is how far the leader's clock may be behind the last assigned timestamp, in microseconds. A larger lag
// means that the clock was set back.
const maxClockLag = 60_000_000

// assignTime returns a timestamp for an attempt that was sent without one. The after argument is the time of the
// student's newest answer.
//
// Each attempt gets a distinct time, because extraction sorts by time. If the clock is set back, timestamps follow it,
// except for students who already have later answers.
func (t *tx) assignTime(l *wire.AttemptLog, after int64) int64 {
	now := t.now * 1000
	if l.Time > now+maxClockLag && t.level() >= featurelevel.ClockRecovery {
		l.Ahead = max(l.Ahead, l.Time)
		l.Time = 0
	}
	l.Time = max(now, l.Time+1)
	if l.Ahead < l.Time || after < l.Time {
		return l.Time
	}
	l.Ahead = max(l.Ahead, after+1)
	return after + 1
}

// contradictsLog reports whether a request conflicts with attempts that were appended after the leader checked it. A
// conflict is a different attempt with the same ID, or a newer correction. Strings are compared exactly, because looser
// matching rules may differ between releases.
func (t *tx) contradictsLog(request []wire.Attempt) bool {
	for _, a := range request {
		versions := listRecords[attempt](nil, t.Txn, tableAttempts, "name", a.Student, a.Key())
		isSame := func(b *attempt) bool { return a.Skill == b.Skill && a.Item == b.Item && a.Correct == b.Correct }
		latest, logged := findAttempt(t.Txn, a.Student, a.Key())
		switch {
		case !logged: // the attempt is new, or was sealed so long ago that only the leader's index has it
		case a.Corrects != 0 && latest.Seq != a.Corrects:
			return true
		case a.Corrects == 0 && !slices.ContainsFunc(versions, isSame): // also true if the attempt was sealed in the meantime
			return true
		}
	}
	return false
}

// findAttempt returns the position of the newest attempt with the given wire.AttemptKey. It searches the tail, and the
// sealed attempts whose digests are still kept.
func findAttempt(txn *memdb.Txn, student, key string) (wire.AttemptPosition, bool) {
	if versions := listRecords[attempt](nil, txn, tableAttempts, "name", student, key); len(versions) > 0 {
		a := versions[len(versions)-1]
		return wire.AttemptPosition{Seq: a.Seq, Index: a.Index}, true
	}
	seq, ok := findSealed(txn, student, key)
	return wire.AttemptPosition{Seq: seq}, ok
}

// sealAttempts replaces the oldest attempts in the tail with a segment, whose blob now holds them. Segments must be
// contiguous.
func (t *tx) sealAttempts(c wire.SealAttempts) (string, *wire.Error) {
	s := c.Segment
	l := attemptLog(t.Txn)
	switch {
	case s.First != l.Sealed+1:
		return "", refuseWith(wire.CodeConflict, "the log is sealed up to %d: a segment from %d does not follow", l.Sealed, s.First)
	case s.Last < s.First || s.Last > l.Last:
		return "", refuseWith(wire.CodeInvalid, "a segment from %d to %d; the log ends at %d", s.First, s.Last, l.Last)
	case s.Hash == "":
		return "", refuseWith(wire.CodeInvalid, "a segment needs the hash of its blob")
	}
	sealed := make([]*attempt, 0, s.Last-s.First+1)
	for seq := s.First; seq <= s.Last; seq++ {
		a := firstRecord[attempt](t.Txn, tableAttempts, "id", seq)
		must(0, t.Delete(tableAttempts, a))
		sealed = append(sealed, a)
	}
	t.noteSpellings(s.First, sealed)
	l.Known = t.rememberSealed(sealed)
	l.Sealed = s.Last
	l.Oldest = 0
	if l.Sealed < l.Last {
		l.Oldest = firstRecord[attempt](t.Txn, tableAttempts, "id", s.Last+1).Come
	}
	s.CreateIndex = t.index
	s.ModifyIndex = t.index
	t.put(tableSegments, &s)
	t.put(tableLog, &l)
	return "", nil
}
