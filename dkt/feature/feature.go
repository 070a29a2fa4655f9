// Package feature computes student and item features from answers, such as student behavior,
// per-skill history and item difficulty. It performs no I/O and is deterministic: the same events
// produce bit-identical features on any machine. See DESIGN.md.
package feature

import (
	"fmt"
	"slices"

	"cohort/dataplane"
)

// Version identifies the set of features and how they are computed. Increase it whenever the same events would give
// different results.
const Version = 2

// The tables of a feature set.
const (
	Users  = "users"  // one row for each student
	Skills = "skills" // one row for each student and skill
	Items  = "items"  // one row for each item
)

// Settings configure how a student's features are computed.
type Settings struct {
	Recent int   // number of latest answers that count as recent
	Gap    int64 // microseconds; a longer pause ends a session
	Clock  bool  // true if times are wall-clock times, false if they are only sequence numbers
	// Of is the feature version to compute, which is older than Version when an old feature set is extended. 0 means
	// Version. Version 1 treats adjacent rows with the same item and outcome, but different skills, as one answer.
	Of int
}

// DefaultRecent and DefaultGap are the defaults for Settings.Recent and Settings.Gap.
const (
	DefaultRecent = 10
	DefaultGap    = 30 * 60 * second
)

// Validate returns an error for a setting that is out of range.
func (s Settings) Validate() error {
	if s.Recent < 1 || s.Recent > maxRecent {
		return fmt.Errorf("features.recent is %d answers; it must be from 1 to %d", s.Recent, maxRecent)
	}
	if s.Gap < 1 {
		return fmt.Errorf("features.gap is %d µs; it must be more than 0", s.Gap)
	}
	return nil
}

const (
	maxRecent = 1 << 16
	second    = 1_000_000 // microseconds
	day       = 24 * 60 * 60 * second
)

// minWallClockTime is 1990-01-01 in Unix microseconds, the earliest value that is treated as a wall-clock time. Logs
// that use sequence numbers as times usually stay below it, even if the numbers are read as seconds.
const minWallClockTime = 7305 * day

// Clock detects whether a log's times are wall-clock times or only sequence numbers.
type Clock struct{ clock, all int64 }

// Add records the time of one event, in microseconds.
func (c *Clock) Add(time int64) {
	c.all++
	if time >= minWallClockTime {
		c.clock++
	}
}

// Seen returns the number of calls to Add.
func (c *Clock) Seen() int64 { return c.all }

// IsClock reports whether more than half of the recorded timestamps are in 1990 or later.
func (c *Clock) IsClock() bool { return c.all > 0 && 2*c.clock > c.all }

// answer is one answer of a student, which may have one row per skill. dataplane.AnswerKey determines which rows belong
// together, as in shards with multi_skill "combine". In canonical order these rows are adjacent, unless a row was
// resent with the same id and a different time.
type answer struct {
	key     dataplane.AnswerKey
	keyed   bool
	correct bool
	skills  []string
}

// relation is how an event relates to the answer before it.
type relation int

const (
	another relation = iota // a new answer
	further                 // another skill of the same answer
	repeats                 // the same answer and skill again
)

// relationTo returns the relation of e to the answer a, under the rules of the given feature version.
func (a *answer) relationTo(e *dataplane.Event, version int) relation {
	key, ok := e.AnswerKey()
	if version == 1 {
		if a.key.Item == e.Item && e.Item != "" && a.correct == e.Correct && !slices.Contains(a.skills, e.Skill) {
			return further
		}
		return another
	}
	switch {
	case !ok || !a.keyed || key != a.key:
		return another
	case slices.Contains(a.skills, e.Skill):
		return repeats
	}
	return further
}

// start resets a to the answer whose first row is e.
func (a *answer) start(e *dataplane.Event) {
	a.key, a.keyed = e.AnswerKey()
	a.correct = e.Correct
	a.skills = append(a.skills[:0], e.Skill)
}
