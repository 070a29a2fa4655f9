package cli

import (
	"cmp"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
)

const (
	worstSkills     = 5   // number of worst skills that "model show" and "job report" list
	minSkillAnswers = 100 // with fewer answers, a skill's AUC is mostly noise
)

// printWorstSkills lists the skills that a version predicts worst in comparison with its baseline.
func (p *program) printWorstSkills(e wire.Evaluation, skills []wire.SkillMeasures) error {
	worst := slices.DeleteFunc(slices.Clone(skills), func(s wire.SkillMeasures) bool { return s.AUC == nil || s.Answers < minSkillAnswers })
	if len(worst) == 0 {
		return nil
	}
	if isAgainstSkillMean(e) {
		return p.printLowestSkills(worst)
	}
	slices.SortStableFunc(worst, func(a, b wire.SkillMeasures) int { return cmp.Compare(a.AUC.Gain(), b.AUC.Gain()) })
	var rows [][]string
	for _, s := range worst[:min(len(worst), worstSkills)] {
		rows = append(rows, []string{
			oneLine(s.Skill), groupDigits(s.Answers), fmt.Sprintf("%.4f", s.AUC.Candidate), fmt.Sprintf("%.4f", s.AUC.Baseline),
		})
	}
	p.printf("\nAUC by skill, worst relative to the baseline first\n")
	return p.printTable("SKILL | ANSWERS | THIS VERSION | "+baselineHeader(e), rows)
}

// printLowestSkills sorts the skills, and lists those with the lowest AUC. It has no column for the per-skill mean, whose AUC
// within one skill is always 0.5.
func (p *program) printLowestSkills(skills []wire.SkillMeasures) error {
	slices.SortStableFunc(skills, func(a, b wire.SkillMeasures) int { return cmp.Compare(a.AUC.Candidate, b.AUC.Candidate) })
	var rows [][]string
	for _, s := range skills[:min(len(skills), worstSkills)] {
		rows = append(rows, []string{oneLine(s.Skill), groupDigits(s.Answers), fourDigits(s.AUC.Candidate)})
	}
	p.printf("\nAUC by skill, lowest first\n")
	return p.printTable("SKILL | ANSWERS | AUC", rows)
}
