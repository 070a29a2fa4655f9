package serve

import (
	"slices"
	"strings"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/worker/model"
)

// markUnfinished withdraws the statuses learned and due for review from the named skills. See wire.StepRequest.Unfinished.
func (m *servedModel) markUnfinished(o *model.Outcome, names []string) {
	if len(names) == 0 || !slices.ContainsFunc(o.Judged, wasLearned) {
		return
	}
	unfinished := make(map[string]bool, len(names))
	for _, name := range names {
		unfinished[m.skillKey(name)] = true
	}
	for k, j := range o.Judged {
		if wasLearned(j) && unfinished[progress.Key(m.nameOf(o.Mastery[k]))] {
			o.Judged[k] = j.Unfinished()
		}
	}
}

func wasLearned(j mastery.Judgement) bool { return j.Status != wire.StatusLearning }

// skillKey returns the progress.Key of the model's name for a skill. The vocabulary knows more spellings of a combination
// than that key does, such as 45+12.0 for 12+45.
func (m *servedModel) skillKey(name string) string {
	if strings.Contains(name, dataplane.SkillsBetween) {
		if id, known := m.findSkill(name); known {
			name = m.skills[id]
		}
	}
	return progress.Key(name)
}

func (m *servedModel) nameOf(s *mastery.Skill) string {
	if s.Skill < 0 {
		return s.Name
	}
	return m.skills[s.Skill]
}
