package feature

import (
	"math"
	"slices"
)

// UserRow holds a student's behavioural features. Fields marked "needs a clock" require wall-clock times
// (Settings.Clock). A feature that cannot be computed, for lack of a clock, response times or earlier answers, is NaN,
// or 0 if it is a count.
type UserRow struct {
	Student        string // masked id
	Answers        int64
	Right          int64
	Accuracy       float64
	RecentAnswers  int64 // at most Settings.Recent
	RecentAccuracy float64
	Streak         int64 // current run of correct answers
	LongestStreak  int64
	Skills         int64 // number of distinct skills
	Items          int64 // number of distinct items; answers without an item are not counted
	Timed          int64 // answers with a response time
	ElapsedMean    float64
	ElapsedMedian  float64 // exact median in milliseconds; for an even count, the mean of the middle two
	Sessions       int64   // needs a clock
	SessionAnswers float64 // needs a clock: mean answers per session, including the unfinished last session
	SessionMinutes float64 // needs a clock: mean time from a session's first answer to its last
	Days           int64   // needs a clock: number of UTC days with an answer
	SpacingAnswers float64 // mean log of the number of answers since the previous answer on the same skill
	SpacingTime    float64 // needs a clock: mean log(1 + seconds since the last answer on the same skill)
	First          int64   // time of the first answer, in microseconds or as a sequence number
	Last           int64
	SinceFirst     float64 // needs a clock: seconds from the first answer to the cutoff time
	SinceLast      float64 // needs a clock: seconds from the last answer to the cutoff time
	History        string  // digest of the events that the row was computed from
}

// SkillRow summarises a student's answers on one skill.
type SkillRow struct {
	Student  string
	Skill    string
	Attempts int64
	Right    int64
	Accuracy float64
	Streak   int64 // current run of correct answers on the skill
	First    int64 // time of the first answer, in microseconds or as a sequence number
	Last     int64
}

// All is the cutoff time that means no cutoff: every event is included.
const All = 0

// Row returns the student's features as of cut, a time in microseconds. If cut is All, SinceFirst and SinceLast are
// measured up to the student's own last answer, so that the row does not depend on other students' events.
func (s *Student) Row(cut int64) UserRow {
	r := s.row
	r.Student = s.id
	r.History = s.Digest()
	r.Accuracy = ratioOf(r.Right, r.Answers)
	r.RecentAnswers = int64(len(s.recent))
	r.RecentAccuracy = ratioOf(countTrue(s.recent), r.RecentAnswers)
	r.Skills = int64(len(s.skills))
	r.Items = int64(len(s.items))
	r.Timed = int64(len(s.elapsed))
	r.ElapsedMean = ratioOf(s.total, r.Timed)
	sorted := slices.Sorted(slices.Values(s.elapsed))
	r.ElapsedMedian = median(sorted)
	r.SpacingAnswers = notANumber()
	r.SpacingTime = notANumber()
	if s.repeats > 0 {
		r.SpacingAnswers = s.logAnswers / float64(s.repeats)
	}
	r.SessionAnswers = notANumber()
	r.SessionMinutes = notANumber()
	if s.settings.Clock && r.Answers > 0 {
		if s.repeats > 0 {
			r.SpacingTime = s.logSeconds / float64(s.repeats)
		}
		r.SessionAnswers = ratioOf(r.Answers, r.Sessions)
		r.SessionMinutes = float64(s.endedSessionsTime+r.Last-s.sessionStart) / float64(r.Sessions) / (60 * second)
	}
	r.SinceFirst, r.SinceLast = timesSince(s.settings.Clock && r.Answers > 0, r.First, r.Last, cut)
	return r
}

// timesSince returns the seconds from the first answer and from the last answer to the cutoff time. Both are NaN if
// clock is false.
func timesSince(clock bool, first, last, cut int64) (sinceFirst, sinceLast float64) {
	if !clock {
		return notANumber(), notANumber()
	}
	if cut == All {
		cut = last
	}
	return float64(cut-first) / second, float64(cut-last) / second
}

func notANumber() float64 { return math.NaN() }

// ratioOf returns a/b, or NaN if b is 0.
func ratioOf(a, b int64) float64 {
	if b == 0 {
		return notANumber()
	}
	return float64(a) / float64(b)
}

func countTrue(v []bool) (n int64) {
	for _, b := range v {
		if b {
			n++
		}
	}
	return n
}
