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
	Index    uint64 `json:"index"`   // Raft index of the command that appended it
	Appended int64  `json:"come_ms"` // when it was appended, Unix milliseconds
}

// key returns the attempt's key in an index by student: the student ID followed by suffix. It returns nil if the
// student was erased, in which case the attempt is only a placeholder in the log.
func (a *attempt) key(suffix []byte) []byte {
	if a.Student == "" {
		return nil
	}
	return append(textKey(a.Student), suffix...)
}

// attemptLog returns the attempt log's metadata, such as its last position and its last sealed position.
func attemptLog(txn *memdb.Txn) wire.AttemptLog {
	if l := firstRecord[wire.AttemptLog](txn, tableAttemptLog, "id", "log"); l != nil {
		return *l
	}
	return wire.AttemptLog{}
}

// appendAttempts appends the attempts that are not in the log yet, in the given order. It silently skips attempts of
// erased students, and whole requests that conflict with the log. The sender detects this by reading the log.
//
// c.Requests divides c.Attempts into client requests: each element is the number of attempts in one request.
func (t *tx) appendAttempts(c wire.AppendAttempts) (string, *wire.Error) {
	for k, a := range c.Attempts {
		if a.ID == "" || a.Student == "" || a.Skill == "" {
			return "", refuseWith(wire.CodeInvalid, "attempts[%d] needs an id, a student and a skill", k)
		}
	}

	log := attemptLog(t.Txn)
	salts := forgottenSalts(t.Txn)
	rest := c.Attempts
	for k, size := range c.Requests {
		if size < 0 || size > len(rest) {
			return "", refuseWith(wire.CodeInvalid, "the request sizes are negative or add up to more than the command's %d attempts", len(c.Attempts))
		}
		request := rest[:size]
		rest = rest[size:]
		if t.contradictsLog(request) {
			continue
		}
		var newestAnswer int64
		if k < len(c.After) {
			newestAnswer = c.After[k]
		}
		t.appendRequest(&log, salts, request, newestAnswer)
	}
	t.appendRequest(&log, salts, rest, 0) // attempts outside the listed requests are not checked for conflicts
	t.put(tableAttemptLog, &log)
	return "", nil
}

// appendRequest appends the attempts of one request, skipping duplicates and erased students. For newestAnswer, see
// assignTime. It updates log, which the caller must store. salts is the result of forgottenSalts.
func (t *tx) appendRequest(log *wire.AttemptLog, salts [][]byte, request []wire.Attempt, newestAnswer int64) {
	for _, a := range request {
		_, isLogged := findAttempt(t.Txn, a.Student, a.Key())
		isDuplicate := isLogged && a.Corrects == 0
		if isDuplicate || isForgotten(t.Txn, salts, a.Student) {
			continue
		}

		log.Last++
		a.Seq = log.Last
		if a.Time == 0 {
			a.Time = t.assignTime(log, newestAnswer)
			newestAnswer = max(newestAnswer, a.Time)
		}
		// Oldest is when the oldest attempt in the tail was appended. It is 0 while the tail is empty.
		if log.Oldest == 0 {
			log.Oldest = t.now
		}
		if log.JoinedFrom == 0 && t.level() >= featurelevel.JoinedAnswers {
			log.JoinedFrom = a.Seq
		}
		if log.MatchedFrom == 0 && t.level() >= featurelevel.MatchedAttempts {
			log.MatchedFrom = a.Seq
		}
		if a.Course == "" && a.Model != "" {
			t.markSharedAttempts(a.Model)
		}
		t.put(tableAttempts, &attempt{Attempt: a, Index: t.index, Appended: t.now})
	}
}

// maxClockLag is how far the leader's clock may be behind the last assigned timestamp, in microseconds. A larger lag
// means that the clock was set back.
const maxClockLag = 60_000_000

// assignTime returns a timestamp for an attempt that was sent without one. newestAnswer is the time of the student's
// newest answer. Both are Unix microseconds.
//
// Each attempt gets a distinct time, because extraction sorts by time. If the clock is set back, timestamps follow it,
// except for students who already have later answers.
func (t *tx) assignTime(log *wire.AttemptLog, newestAnswer int64) int64 {
	nowMicros := t.now * 1000
	wasSetBack := log.Time > nowMicros+maxClockLag
	if wasSetBack && t.level() >= featurelevel.ClockRecovery {
		log.Ahead = max(log.Ahead, log.Time) // the newest timestamp from before the setback
		log.Time = 0
	}
	log.Time = max(nowMicros, log.Time+1)

	clockHasCaughtUp := log.Time > log.Ahead
	if clockHasCaughtUp || log.Time > newestAnswer {
		return log.Time
	}
	// The clock is still behind the student's newest answer. Keep the student's answers in order.
	assigned := newestAnswer + 1
	log.Ahead = max(log.Ahead, assigned)
	return assigned
}

// contradictsLog reports whether a request conflicts with attempts that were appended after the leader checked it. A
// correction conflicts if the attempt that it corrects is no longer the newest version. Any other attempt conflicts if
// its ID is already logged, unless the tail holds the same answer under that ID.
//
// Strings are compared exactly, because looser matching rules may differ between releases.
func (t *tx) contradictsLog(request []wire.Attempt) bool {
	for _, a := range request {
		latest, isLogged := findAttempt(t.Txn, a.Student, a.Key())
		if !isLogged {
			continue // the attempt is new, or was sealed so long ago that only the leader's index has it
		}
		isCorrection := a.Corrects != 0
		if isCorrection && latest.Seq != a.Corrects {
			return true
		}
		if !isCorrection && !t.tailHasSameAnswer(a) { // also true if the attempt was sealed in the meantime
			return true
		}
	}
	return false
}

// tailHasSameAnswer reports whether the tail has a version of an attempt with the same skill, item and correctness.
func (t *tx) tailHasSameAnswer(a wire.Attempt) bool {
	versions := listRecords[attempt](nil, t.Txn, tableAttempts, "name", a.Student, a.Key())
	return slices.ContainsFunc(versions, func(logged *attempt) bool {
		return a.Skill == logged.Skill && a.Item == logged.Item && a.Correct == logged.Correct
	})
}

// findAttempt returns the position of the newest attempt with the given wire.AttemptKey. It searches the tail, and the
// sealed attempts whose digests are still kept. For a sealed attempt, the position has no Raft index.
func findAttempt(txn *memdb.Txn, student, key string) (wire.AttemptPosition, bool) {
	versions := listRecords[attempt](nil, txn, tableAttempts, "name", student, key)
	if len(versions) > 0 {
		newest := versions[len(versions)-1]
		return wire.AttemptPosition{Seq: newest.Seq, Index: newest.Index}, true
	}
	seq, ok := findSealed(txn, student, key)
	return wire.AttemptPosition{Seq: seq}, ok
}

// sealAttempts replaces the oldest attempts in the tail with a segment, whose blob now holds them. Segments must be
// contiguous.
func (t *tx) sealAttempts(c wire.SealAttempts) (string, *wire.Error) {
	segment := c.Segment
	log := attemptLog(t.Txn)
	switch {
	case segment.First != log.Sealed+1:
		return "", refuseWith(wire.CodeConflict, "the attempt log is sealed up to position %d, so the next segment cannot start at %d", log.Sealed, segment.First)
	case segment.Last < segment.First || segment.Last > log.Last:
		return "", refuseWith(wire.CodeInvalid, "the segment from position %d to %d is empty or exceeds the attempt log, which ends at %d", segment.First, segment.Last, log.Last)
	case segment.Hash == "":
		return "", refuseWith(wire.CodeInvalid, "a segment needs the hash of its blob")
	}

	sealed := make([]*attempt, 0, segment.Last-segment.First+1)
	for seq := segment.First; seq <= segment.Last; seq++ {
		a := firstRecord[attempt](t.Txn, tableAttempts, "id", seq)
		t.remove(tableAttempts, a)
		sealed = append(sealed, a)
	}
	t.markIfIrregular(segment.First, sealed)

	log.Known = t.rememberSealed(sealed)
	log.Sealed = segment.Last
	log.Oldest = 0
	if log.Sealed < log.Last {
		oldestInTail := firstRecord[attempt](t.Txn, tableAttempts, "id", segment.Last+1)
		log.Oldest = oldestInTail.Appended
	}
	segment.CreateIndex = t.index
	segment.ModifyIndex = t.index
	t.put(tableSegments, &segment)
	t.put(tableAttemptLog, &log)
	return "", nil
}
