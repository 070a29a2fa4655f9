// Package join merges a student's exported answers with the student's attempts, so that an answer that is in both
// counts once. Serving, scoring and training all call Join. See DESIGN.md.
package join

import (
	"cmp"
	"time"

	"cohort/dataplane"
)

// Export holds one student's exported answers.
type Export struct {
	// Rows are the student's events in canonical order. Rows with the same dataplane.AnswerKey are one answer.
	Rows []dataplane.Event
	// Zone is the time zone in which a date without a time of day was read as midnight.
	Zone *time.Location
	// MatchesRegrades adds the rule of featurelevel.MatchedAttempts: an attempt also matches its exported answer if the source
	// has changed the outcome or the skills. Earlier datasets and predictions can be reproduced only without it.
	MatchesRegrades bool
}

// Attempt is the newest version of an attempt in the attempt log.
type Attempt struct {
	ID string
	// Suffix is what a dataset appends to the ID of an attempt from another course; see dataplane.ForeignIDSuffix.
	Suffix      string
	Item, Skill string
	Correct     bool
	Time        int64 // Unix microseconds
	Untimed     bool  // Time is the time of arrival, because the application sent none
	Correction  bool  // the application sent the attempt as a correction
}

// None is the value of Step.Row or Step.Attempt if the step has no such part.
const None = -1

// Step is an element of the joined history: an exported row, an attempt, or an attempt in the place of a row.
type Step struct {
	Row     int // index in Export.Rows
	Attempt int // index in the attempts
}

// Result is a student's joined history.
type Result struct {
	Steps []Step // in order of time; every attempt occurs once, unless it is superseded
	// Replaced has, for each attempt, the first row of the exported answer with its ID, or None.
	Replaced []int
	// Superseded has, for each attempt, the first row of the regraded answer that Steps has instead of the attempt, or None.
	Superseded []int
	Dropped    int // number of matches, each of which drops an exported answer or a superseded attempt
	// Undecided is the number of kept answers that may also be attempts. They are not older than an attempt without a
	// match, or they have neither a date nor an ID.
	Undecided int
}

// Join merges the export with the student's attempts, which must be in order of time.
//
//   - An attempt replaces the exported answer with its ID and skill, if the outcomes agree or the attempt is a
//     correction. It keeps that answer's place, unless it has its own time.
//   - With MatchesRegrades, any other attempt matches the exported answer with its ID and question, if their times are
//     near. That answer supersedes the attempt, unless the attempt is a correction, which replaces it.
//   - Any other attempt cancels at most one exported answer to the same question, with the same outcome unless the
//     attempt is a correction. It cancels the nearest of the answers whose times are near.
//
// Times are near within five minutes, or on the date of an answer that has only a date. Every other exported answer is kept.
func (x Export) Join(attempts []Attempt) Result {
	m := newMatcher(x, attempts)
	m.matchIDs()
	if x.MatchesRegrades {
		m.matchRegrades()
	}
	m.matchTimes()
	return Result{Steps: m.mergeByTime(), Replaced: m.replaced, Superseded: m.superseded, Dropped: m.matches, Undecided: m.countUndecided()}
}

// Replace returns the event of an attempt that replaces an exported answer. The attempt inherits the details that it
// lacks. If inPlace is set, it also takes every field that determines the answer's place.
func Replace(exported *dataplane.Event, attempt dataplane.Event, inPlace bool) dataplane.Event {
	e := attempt
	if inPlace {
		e = *exported
		e.Skill = attempt.Skill
		e.Correct = attempt.Correct
		e.Options = attempt.Options
		e.FirstTry = attempt.FirstTry
	}
	e.Item = cmp.Or(attempt.Item, exported.Item)
	e.Elapsed = cmp.Or(attempt.Elapsed, exported.Elapsed)
	e.Groups = exported.Groups
	return e
}

// collisionSuffix marks an attempt in a dataset in which another answer of the student has the same ID. Without it,
// the two would be read as one answer.
const collisionSuffix = "#attempt"

// StoredID returns the ID that an attempt has in a dataset. collides says whether a kept answer has the same ID.
func (a *Attempt) StoredID(collides bool) string {
	if collides {
		return a.ID + a.Suffix + collisionSuffix
	}
	return a.ID + a.Suffix
}
