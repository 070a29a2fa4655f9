package gateway

import (
	"maps"
	"net/http"
	"slices"
	"strconv"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/mastery"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// wantsProgress reads the query parameter progress. Progress is optional, because it takes a pass over all of the
// student's answers.
func wantsProgress(r *http.Request, selected selection) (bool, error) {
	text := r.URL.Query().Get("progress")
	if text == "" {
		return false, nil
	}
	wanted, err := strconv.ParseBool(text)
	if err != nil {
		return false, invalidRequest(`parameter "progress" is %.40q, but must be true or false`, text)
	}
	if wanted && (selected.Fields != nil || len(selected.Skills) > 0) {
		return false, invalidRequest(`parameter "progress" needs the whole knowledge state: remove "skill" and "fields"`)
	}
	return wanted, nil
}

// progress summarises the student's practised skills. The request must have selected all skills and fields.
func (a *modelResponse) progress() (*wire.StudentProgress, error) {
	masteries, err := decodeBySkill[wire.Mastery](a.Mastery)
	if err != nil {
		return nil, err
	}
	p, err := decodeBySkill[float64](a.P)
	if err != nil {
		return nil, err
	}
	answers, err := a.timeline.answers(0, a.timeline.end())
	if err != nil {
		return nil, err
	}

	names := slices.Sorted(maps.Keys(masteries))
	if len(names) == 0 { // the model reports no mastery
		names = a.student.Practised()
	}
	result := &wire.StudentProgress{Skills: map[string]wire.SkillProgress{}, Struggle: a.student.Struggle(), Timeless: a.Timeless}
	for k, counts := range countAnswers(names, answers) {
		name := names[k]
		result.Skills[name] = wire.SkillProgress{
			Status:   counts.status(masteries[name], p[name], a.student.IsStuck(name)),
			Answers:  counts.Answers,
			Correct:  counts.Correct,
			Streak:   counts.streak,
			LastTime: counts.lastTime,
		}
	}
	return result, nil
}

// skillCounts counts a student's answers on one skill.
type skillCounts struct {
	mastery.Evidence
	streak   int   // see wire.SkillProgress
	lastTime int64 // in Unix microseconds; 0 if unknown
}

// countAnswers returns the counts of each of the named skills.
func countAnswers(names []string, answers []attempts.Answer) []skillCounts {
	skills := value.NewVocabulary(names)
	counts := make([]skillCounts, len(names))
	for k := range answers {
		if index, ok := skills.Find(answers[k].Skill); ok {
			counts[index].add(&answers[k])
		}
	}
	return counts
}

// add counts an answer. c.streak is positive for a run of correct answers, and negative for a run of wrong answers.
func (c *skillCounts) add(a *attempts.Answer) {
	c.Add(a.Correct)
	if a.Correct {
		c.streak = max(c.streak, 0) + 1
	} else {
		c.streak = min(c.streak, 0) - 1
	}
	if value.IsPlausibleDate(a.Time) {
		c.lastTime = a.Time
	}
}

// status returns the skill's wire.SkillProgress.Status. Being stuck overrides the status that the model reports in m.
// If the model reports no status, the skill is learned if p reaches the default threshold and the answers prove
// mastery. p is the skill's P(correct).
func (c *skillCounts) status(m wire.Mastery, p float64, isStuck bool) string {
	switch {
	case isStuck:
		return wire.StatusStuck
	case m.Status != "":
		return m.Status
	case p >= mastery.DefaultThreshold && provesMastery(&c.Evidence):
		return wire.StatusLearned
	}
	return wire.StatusLearning
}
