package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
)

// printTestedSkills lists the skills that a job's model predicts worst.
func (p *program) printTestedSkills(skills []wire.TestedSkill) error {
	worst := slices.DeleteFunc(slices.Clone(skills), func(s wire.TestedSkill) bool { return s.AUC == nil || s.Answers < minSkillAnswers })
	if len(worst) == 0 {
		return nil
	}
	slices.SortStableFunc(worst, func(a, b wire.TestedSkill) int { return cmp.Compare(*a.AUC, *b.AUC) })
	var rows [][]string
	for _, s := range worst[:min(len(worst), worstSkills)] {
		rows = append(rows, []string{
			oneLine(s.Skill), groupDigits(s.Answers), fourDigits(*s.AUC), fmt.Sprintf("%.0f %%", 100*s.Right), fmt.Sprintf("%.0f %%", 100*s.Predicted),
		})
	}
	p.printf("\nAUC by skill, lowest first; -o json lists all %s\n", groupDigits(int64(len(skills))))
	return p.printTable("SKILL | PREDICTED ANSWERS | AUC | RIGHT | EXPECTED", rows)
}

// isNotFound reports whether the API responded that the resource or the route does not exist.
func isNotFound(err error) bool {
	reply, ok := errors.AsType[*wire.Error](err)
	return ok && reply.Code == wire.CodeNotFound
}
