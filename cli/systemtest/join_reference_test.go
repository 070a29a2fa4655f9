package systemtest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/wire"
)

// exportForm says how an export identifies its answers.
type exportForm struct {
	hasIDs bool
	times  string // "exact", "dates" or "rows"
}

// plainAnswer is an exported answer or an attempt.
type plainAnswer struct {
	id, item, skill string
	correct         bool
	at              time.Time
	untimed         bool
	corrected       bool
}

// sentRequest is a POST or a PUT of one attempt.
type sentRequest struct {
	plainAnswer
	isPut bool
}

func (r sentRequest) attempt() wire.Attempt {
	a := wire.Attempt{ID: r.id, Item: r.item, Skill: r.skill, Correct: r.correct}
	if !r.untimed {
		a.Time = r.at.UnixMicro()
	}
	return a
}

// joinedStudent has the exported answers of a student, in order, and the requests that the application sends.
type joinedStudent struct {
	name     string
	exported []plainAnswer
	requests []sentRequest
}

func drawAnswer(random *rand.Rand, id string, item int, at time.Time) plainAnswer {
	return plainAnswer{id: id, item: fmt.Sprint("q", item), skill: fmt.Sprint("s", item%3), correct: random.IntN(3) > 0, at: at}
}

// drawStudent returns a student whose export begins a few days after start.
func drawStudent(random *rand.Rand, name string, start time.Time) joinedStudent {
	const items = 5
	s := joinedStudent{name: name}
	for day := range 4 {
		at := start.AddDate(0, 0, 3+day).Add(8*time.Hour + time.Second)
		for _, item := range random.Perm(items)[:1+random.IntN(items)] { // without IDs, an item must not repeat on a date
			at = at.Add(time.Duration(1+random.IntN(600)) * time.Second)
			s.exported = append(s.exported, drawAnswer(random, fmt.Sprint(len(s.exported)+1), item, at))
		}
	}
	used := map[string]bool{}
	for n := range random.IntN(12) {
		r := sentRequest{plainAnswer: s.exported[random.IntN(len(s.exported))]}
		newID := fmt.Sprint("new", n)
		switch kind := random.IntN(9); {
		case kind == 0: // an exported answer, with the time of the application's clock
			r.at = r.at.Add(time.Duration(random.IntN(800)-400) * time.Second)
		case kind == 1: // an exported answer under another ID
			r.id = newID
		case kind == 2: // the correction of an exported answer
			r.isPut = true
			r.correct = !r.correct
		case kind == 3: // a new answer, after the application has restarted its numbering
			r.plainAnswer = drawAnswer(random, r.id, random.IntN(items), start.AddDate(0, 0, 9).Add(time.Duration(n)*time.Minute))
		case kind == 4: // a late answer, from before, during or after the export
			r.plainAnswer = drawAnswer(random, newID, random.IntN(items), start.Add(time.Duration(random.IntN(8*24*3600))*time.Second))
		case kind == 5 && len(s.requests) > 0: // a retry
			s.requests = append(s.requests, s.requests[len(s.requests)-1])
			continue
		case kind == 6 && len(s.requests) > 0: // the correction of an attempt
			r = s.requests[random.IntN(len(s.requests))]
			r.isPut = true
			r.untimed = true
			r.correct = !r.correct
			s.requests = append(s.requests, r)
			continue
		case kind == 7: // an answer that the source has regraded since
			r.correct = !r.correct
			r.at = r.at.Add(time.Duration(random.IntN(800)-400) * time.Second)
		}
		r.untimed = random.IntN(3) == 0
		if !used[r.id] {
			used[r.id] = true
			s.requests = append(s.requests, r)
		}
	}
	return s
}

// csv returns the export of the students.
func (f exportForm) csv(students []joinedStudent) string {
	layout := time.RFC3339
	if f.times == "dates" {
		layout = time.DateOnly
	}
	var b strings.Builder
	b.WriteString("student,key,item,skill,correct,when\n")
	for _, s := range students {
		for _, a := range s.exported {
			fmt.Fprintf(&b, "%s,%s,%s,%s,%t,%s\n", s.name, a.id, a.item, a.skill, a.correct, a.at.Format(layout))
		}
	}
	return b.String()
}

// columns returns the job file's column mapping for the export.
func (f exportForm) columns(zone *time.Location) string {
	columns := "student: student, item: item, skill: skill, correct: correct, time: when, time_zone: " + zone.String()
	if f.times == "rows" {
		columns = "student: student, item: item, skill: skill, correct: correct, time: $row"
	}
	if f.hasIDs {
		columns += ", id: key"
	}
	return "{" + columns + "}"
}

// remainingAttempts returns the attempts that a student's requests leave, in order of time.
func remainingAttempts(s joinedStudent) (attempts []plainAnswer) {
	arrival := time.Now()
	for n, r := range s.requests {
		k := slices.IndexFunc(attempts, func(a plainAnswer) bool { return a.id == r.id })
		switch {
		case k < 0:
			r.corrected = r.isPut
			if r.untimed {
				r.at = arrival.Add(time.Duration(n))
			}
			attempts = append(attempts, r.plainAnswer)
		case r.isPut && attempts[k].correct != r.correct:
			attempts[k].correct = r.correct
			attempts[k].corrected = true
		}
	}
	slices.SortStableFunc(attempts, func(a, b plainAnswer) int { return a.at.Compare(b.at) })
	return attempts
}

// span returns the first and the last time that an exported answer may have been given, as far as the export tells.
func (f exportForm) span(a plainAnswer) (from, to time.Time) {
	switch f.times {
	case "dates":
		year, month, day := a.at.Date()
		from = time.Date(year, month, day, 0, 0, 0, 0, a.at.Location())
		return from, from.AddDate(0, 0, 1).Add(-time.Microsecond)
	case "rows":
		return time.Time{}, time.Time{}
	}
	return a.at, a.at
}

// distance returns the time between an exported answer and an attempt.
func (f exportForm) distance(exported, a plainAnswer) time.Duration {
	from, to := f.span(exported)
	return max(from.Sub(a.at), a.at.Sub(to), 0)
}

// nearest returns the index of the exported answer that an attempt cancels, or -1.
func (f exportForm) nearest(exported []plainAnswer, taken map[int]bool, a plainAnswer) int {
	distance := func(k int) time.Duration { return f.distance(exported[k], a) }
	var candidates []int
	for k, e := range exported {
		if !taken[k] && e.item == a.item && (e.correct == a.correct || a.corrected) && distance(k) <= 5*time.Minute {
			candidates = append(candidates, k)
		}
	}
	if len(candidates) == 0 {
		return -1
	}
	return slices.MinFunc(candidates, func(x, y int) int { return cmp.Compare(distance(x), distance(y)) })
}

// referenceHistory is a plain implementation of the documented join. It returns the item and outcome of each answer.
func (f exportForm) referenceHistory(s joinedStudent) (history []string) {
	answers := slices.Clone(s.exported)
	for k := range answers {
		answers[k].at, _ = f.span(answers[k])
	}
	taken, dropped := map[int]bool{}, map[int]bool{}
	var unmatched []plainAnswer
	for _, a := range remainingAttempts(s) {
		k := slices.IndexFunc(s.exported, func(e plainAnswer) bool {
			return f.hasIDs && e.id == a.id && e.skill == a.skill && (e.correct == a.correct || a.corrected)
		})
		regraded := slices.IndexFunc(s.exported, func(e plainAnswer) bool {
			return f.hasIDs && e.id == a.id && e.item == a.item && f.distance(e, a) <= 5*time.Minute
		})
		if k < 0 && regraded >= 0 {
			taken[regraded] = true
			continue
		}
		if k < 0 {
			unmatched = append(unmatched, a)
			answers = append(answers, a)
			continue
		}
		taken[k] = true
		if a.untimed || f.times == "rows" || a.at.Equal(answers[k].at) {
			a.at = answers[k].at
			answers[k] = a
		} else {
			dropped[k] = true
			answers = append(answers, a)
		}
	}
	for _, corrected := range []bool{false, true} {
		for _, a := range unmatched {
			if k := f.nearest(s.exported, taken, a); k >= 0 && a.corrected == corrected {
				taken[k] = true
				dropped[k] = true
			}
		}
	}
	var kept []plainAnswer
	for k, a := range answers {
		if !dropped[k] {
			kept = append(kept, a)
		}
	}
	slices.SortStableFunc(kept, func(a, b plainAnswer) int { return a.at.Compare(b.at) })
	for _, a := range kept {
		history = append(history, fmt.Sprint(a.item, " ", a.correct))
	}
	return history
}
