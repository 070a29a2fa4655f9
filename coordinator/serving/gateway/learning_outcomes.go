package gateway

import (
	"slices"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/progress"
)

// learningOutcomes counts some answers, and how often they finished a skill or made the student stuck on a skill.
type learningOutcomes struct{ answers, finished, stuck int }

// countLearning adds the outcomes of a request's new attempts to the metrics of the version that assessed them.
func (g *Gateway) countLearning(response *modelResponse) {
	seen := response.timeline
	if seen == nil || seen.version == 0 || len(seen.Fresh) == 0 {
		return
	}
	outcomes := response.outcomes
	if response.student == nil { // the selected fields needed no progress
		var err error
		_, outcomes, err = g.traceStudent(seen.version, true, seen)
		if err != nil {
			g.Logger.Warn("the learning outcomes of attempts could not be counted", "model", seen.model, "error", err)
			return
		}
	}
	g.metrics.addOutcomes(seen.model, seen.version, outcomes)
}

// freshSpan returns the lowest position and the number of the attempts that the request has added. Without such attempts,
// the position is the end of the timeline.
func (t *timeline) freshSpan() (first uint64, count int) {
	first = t.end()
	for place := range t.Fresh {
		if !t.joined.IsOmitted(place) {
			first = min(first, t.joined.PositionOf(place))
			count++
		}
	}
	return first, count
}

// isFresh reports whether the request has added the answer at a position.
func (t *timeline) isFresh(position uint64) bool {
	place, isAttempt := t.joined.AttemptAt(position)
	_, isFresh := t.Fresh[place]
	return isAttempt && isFresh
}

// addFreshAnswers adds answers to a student, and returns the outcomes that would not have occurred without the fresh answers.
// fresh is their number, and isFresh takes an index of answers.
//
// Only a late attempt is followed by answers that are not fresh. It may move an outcome that was already counted to another
// answer, so the outcomes of the history without it are subtracted.
func addFreshAnswers(student *advice.Student, answers []attempts.Answer, fresh int, isFresh func(int) bool) learningOutcomes {
	counted := outcomesBySkill{}
	if fresh < len(answers) {
		without := student.Clone()
		for k := range answers {
			if !isFresh(k) {
				counted.addAnswer(without, &answers[k])
			}
		}
	}
	all := outcomesBySkill{}
	for k := range answers {
		all.addAnswer(student, &answers[k])
	}

	total := learningOutcomes{answers: fresh}
	for skill, outcomes := range all {
		total.finished += max(outcomes.finished-counted[skill].finished, 0)
		total.stuck += max(outcomes.stuck-counted[skill].stuck, 0)
	}
	return total
}

// outcomesBySkill is keyed by progress.Key. It does not count answers.
type outcomesBySkill map[string]learningOutcomes

// addAnswer adds an answer to a student, and counts the outcomes for each of its skills, but not for their combination.
func (o outcomesBySkill) addAnswer(student *advice.Student, a *attempts.Answer) {
	if a.Again {
		return
	}
	names := []string{a.Skill}
	if a.Skills != "" {
		names = a.Skills.Names()
	}
	var states []skillState
	for _, name := range names {
		if state := stateOfSkill(student, progress.Key(name)); !slices.Contains(states, state) { // a list may spell a skill twice
			states = append(states, state)
		}
	}
	answer := evidenceOf(a)
	student.Add(&answer)

	for _, before := range states {
		after := stateOfSkill(student, before.key)
		outcomes := o[before.key]
		if after.isDone && !before.isDone {
			outcomes.finished++
		}
		if after.isStuck && !before.isStuck {
			outcomes.stuck++
		}
		o[before.key] = outcomes
	}
}

type skillState struct {
	key             string
	isDone, isStuck bool
}

func stateOfSkill(student *advice.Student, key string) skillState {
	index, found := student.Record().Search(key)
	if !found {
		return skillState{key: key}
	}
	skill := &student.Record().Skills()[index]
	return skillState{key: key, isDone: skill.IsDone(), isStuck: skill.HasBeenStuck()}
}
