package table

import (
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/value"
)

// durationSurvey examines the first rows, to tell response times from numbers that order the answers.
type durationSurvey struct {
	rows    int
	answers []undatedAnswer
}

// undatedAnswer is an answer whose time is a number, but not a date.
type undatedAnswer struct {
	student, item string
	time          float64 // as the log has it
}

const (
	minTimeChanges    = 20
	maxMedianDuration = 600_000 // ten minutes in milliseconds
)

// add examines an event, and the text of its time.
func (s *durationSurvey) add(e *dataplane.Event, text string) {
	if s.rows == surveyRows {
		return
	}
	s.rows++
	if value.IsPlausibleDate(e.Time) {
		return
	}
	if number, ok := detect.ParsePoints(text); ok {
		s.answers = append(s.answers, undatedAnswer{student: e.Student, item: strings.Clone(e.Item), time: number})
	}
}

// areDurations reports whether the times are small numbers that rise and fall at random. rows is the size of the log.
func (s *durationSurvey) areDurations(rows int64) bool {
	if 2*len(s.answers) <= s.rows || !s.fluctuates() {
		return false
	}
	times := make([]float64, len(s.answers))
	for k, a := range s.answers {
		times[k] = a.time
	}
	slices.Sort(times)
	isShuffledCounter := times[len(times)-1] <= float64(rows) && !s.hasTies()
	return times[len(times)/2] <= maxMedianDuration && !isShuffledCounter
}

// fluctuates reports whether rises and falls each make up a third of the changes between a student's consecutive rows.
func (s *durationSurvey) fluctuates() bool {
	last := map[string]float64{}
	var rises, falls int
	for _, a := range s.answers {
		switch previous, seen := last[a.student]; {
		case seen && a.time > previous:
			rises++
		case seen && a.time < previous:
			falls++
		}
		last[a.student] = a.time
	}
	changes := rises + falls
	return changes >= minTimeChanges && 3*min(rises, falls) >= changes
}

// hasTies reports whether two answers of a student have the same time. Rows with the same item may be one answer.
func (s *durationSurvey) hasTies() bool {
	items := map[undatedAnswer]string{}
	for _, a := range s.answers {
		key := undatedAnswer{student: a.student, time: a.time}
		if item, seen := items[key]; seen && (item != a.item || item == "") {
			return true
		}
		items[key] = a.item
	}
	return false
}
