package train

import (
	"maps"
	"slices"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/packed"
	"cohort/dkt/sequence"
)

// minSkillAnswers is the number of each skill's newest answers that a training window includes, however old they are.
// A model that had not learned a finished unit could not tell which students have mastered it.
const minSkillAnswers = 1000

const millisPerHour = int64(time.Hour / time.Millisecond)

// trainingWindow selects the answers that a model learns to predict. It has a start time for each skill, in Unix
// milliseconds. A nil window includes all answers.
type trainingWindow []int64

// findTrainingWindow returns the window of the given length, in milliseconds, that ends with the newest answer. It
// returns nil if the length is 0 or the answers have no dates.
func findTrainingWindow(histories *packed.Histories, skills int, length int64) trainingWindow {
	if length == 0 {
		return nil
	}
	all := activity{byHour: map[int64]*int{}}
	visitDatedAnswers(histories, func(_ int32, at int64) { all.add(at) })
	if all.answers == 0 {
		return nil
	}

	start := all.windowStart(length)
	bySkill := make([]skillTimes, skills)
	visitDatedAnswers(histories, func(skill int32, at int64) { bySkill[skill].add(at, start) })
	window := make(trainingWindow, skills)
	for skill := range window {
		window[skill] = bySkill[skill].extend(start)
	}
	return window
}

// visitDatedAnswers calls visit with the first skill and the time of each answer that has a time.
func visitDatedAnswers(histories *packed.Histories, visit func(skill int32, at int64)) {
	for _, h := range histories.All() {
		for row, at := range h.Answered {
			if at != 0 && !isAdditionalSkill(h, row) {
				visit(h.Skill[row], at)
			}
		}
	}
}

// isAdditionalSkill reports whether a row repeats the previous answer for another of its skills.
func isAdditionalSkill(h *dataplane.History, row int) bool {
	return h.Again != nil && h.Again[row] != 0
}

// includes reports whether a row of a history is in the window.
func (w trainingWindow) includes(h *dataplane.History, row int) bool {
	return w == nil || h.Answered[row] >= w[h.Skill[row]]
}

// cut is like sequence.CutPacked, but the answers before the window are only inputs. It ignores the window if that would
// leave no correct or no wrong answer, as when all validation students have left the course.
func (w trainingWindow) cut(histories *packed.Histories, o sequence.Options) (*sequence.Set, error) {
	if w == nil {
		return sequence.CutPacked(histories, o)
	}
	limited := o
	limited.Only = w.includes
	set, err := sequence.CutPacked(histories, limited)
	if err != nil || hasBothOutcomes(set) {
		return set, err
	}
	return sequence.CutPacked(histories, o)
}

func hasBothOutcomes(set *sequence.Set) bool {
	var hasCorrect, hasWrong bool
	for _, q := range set.All() {
		hasCorrect = hasCorrect || slices.Contains(q.Right, 1)
		hasWrong = hasWrong || slices.Contains(q.Right, 0)
		if hasCorrect && hasWrong {
			return true
		}
	}
	return false
}

// countItems is like sequence.CountItems for the answers in the window.
func (w trainingWindow) countItems(answers []int, h *dataplane.History) {
	for row, item := range h.Item {
		if !isAdditionalSkill(h, row) && w.includes(h, row) {
			answers[item]++
		}
	}
}

// activity counts answers over time. Times are in Unix milliseconds.
type activity struct {
	byHour  map[int64]*int // by the start of the hour
	answers int
	newest  int64

	// Consecutive answers are mostly in the same hour, whose counter is kept here to avoid a lookup.
	hour   int64
	inHour *int
}

func (a *activity) add(at int64) {
	if hour := at - at%millisPerHour; a.inHour == nil || hour != a.hour {
		if a.byHour[hour] == nil {
			a.byHour[hour] = new(int)
		}
		a.hour = hour
		a.inHour = a.byHour[hour]
	}
	*a.inHour++
	a.answers++
	a.newest = max(a.newest, at)
}

// windowStart returns the start of a window that ends with the newest answer. After a holiday, such a window is almost
// empty. It is therefore extended until it has half the answers of an average period of its length.
func (a *activity) windowStart(length int64) int64 {
	hours := slices.Sorted(maps.Keys(a.byHour))
	periods := max(float64(a.newest-hours[0])/float64(length), 1)
	missing := int(float64(a.answers) / periods / 2)
	start := a.newest - length + 1
	for k := len(hours) - 1; missing > 0; k-- {
		missing -= *a.byHour[hours[k]]
		start = min(start, hours[k])
	}
	return start
}

// skillTimes finds how far a window must reach back for one skill.
type skillTimes struct {
	within int     // number of answers in the window
	older  []int64 // a superset of the newest earlier times that the window may need
}

// add notes an answer's time, for the window with the given start.
func (s *skillTimes) add(at, start int64) {
	switch {
	case at >= start:
		s.within++
	case s.within < minSkillAnswers:
		s.older = append(s.older, at)
		if len(s.older) == 4*minSkillAnswers { // trim only now and then, because sorting is expensive
			s.keepNewest(minSkillAnswers)
		}
	}
}

func (s *skillTimes) keepNewest(count int) {
	slices.Sort(s.older)
	s.older = slices.Delete(s.older, 0, len(s.older)-count)
}

// extend moves the start of a window back until the skill has minSkillAnswers answers in it, or to 0 if the skill has fewer.
func (s *skillTimes) extend(start int64) int64 {
	missing := minSkillAnswers - s.within
	switch {
	case missing <= 0:
		return start
	case missing > len(s.older):
		return min(start, 0)
	}
	s.keepNewest(missing)
	return s.older[0]
}
