package itemreport

import (
	"fmt"
	"time"

	"cohort/coordinator/wire"
)

// group counts the first answers of some students.
type group struct{ students, correct float64 }

func (g group) fraction() float64 { return g.correct / g.students }

// describe returns a phrase such as "3 of 40 students (8 %)". format is the part after "of", with one verb for the
// number of students, such as "%.0f students". The percentage is omitted if no answer or every answer is correct.
func (g group) describe(format string) string {
	text := fmt.Sprintf("%.0f of "+format, g.correct, g.students)
	if g.correct == 0 || g.correct == g.students {
		return text
	}
	percent := min(max(100*g.fraction(), 1), 99) // rounding must not suggest none or all
	return fmt.Sprintf("%s (%.0f %%)", text, percent)
}

// allStudents returns the group of all students.
func (t *table) allStudents() group {
	students, correct := t.total()
	return group{students: students, correct: correct}
}

// quarter returns the weakest or the strongest quarter of the students. It starts at the bin first and moves by step,
// which is 1 or -1. It takes whole bins, so the group may have more than a quarter of the students.
func (t *table) quarter(first, step int) (g group) {
	students, _ := t.total()
	for bin := first; g.students < students/4; bin += step {
		g.students += t[bin].students
		g.correct += t[bin].correct
	}
	return g
}

// explainFinding returns the reason for a finding. from is the first period after a change, or 0 if nothing changed.
func explainFinding(kind string, periods []period, from int) string {
	before := tableOf(periods[:from])
	after := tableOf(periods[from:])
	if from == 0 {
		return explainAnswers(&after) + "."
	}
	earlier := "At first"
	later := "Later"
	if date := periods[from].date(); date != "" {
		earlier = "Before " + date
		later = "Since then"
	}
	text := fmt.Sprintf("%s, %s answered correctly. %s, ", earlier, before.allStudents().describe("%.0f students"), later)
	if kind == wire.ItemEasier || kind == wire.ItemHarder {
		return text + after.allStudents().describe("%.0f students") + " did. The students' ability does not explain this."
	}
	return text + explainAnswers(&after) + "."
}

// explainAnswers returns a clause that says how many students answered correctly, and compares strong with weak students.
func explainAnswers(t *table) string {
	all := t.allStudents()
	weakest := t.quarter(0, 1)
	strongest := t.quarter(bins-1, -1)
	text := all.describe("%.0f students") + " answered correctly"
	// If few students pass, that fact is the evidence, and the comparison would rest on a handful of answers.
	fewPass := all.fraction() < 0.1 || (all.fraction() < 0.25 && strongest.fraction() > weakest.fraction())
	switch {
	case weakest.students+strongest.students > all.students: // the abilities are too similar to form two groups
		return text
	case all.correct == 0:
		return fmt.Sprintf("%s, not even the %.0f strongest", text, strongest.students)
	case fewPass && strongest.correct == 0:
		return fmt.Sprintf("%s, but none of the %.0f strongest did", text, strongest.students)
	case fewPass:
		return text + ", including only " + strongest.describe("the %.0f strongest")
	}
	comparison := describeComparison(strongest.fraction(), weakest.fraction())
	return fmt.Sprintf("%s, and strong students %s than weak students: %s against %s",
		text, comparison, strongest.describe("the %.0f strongest"), weakest.describe("the %.0f weakest"))
}

// describeComparison says how strong students did compared with weak students, given their fractions of correct answers.
func describeComparison(strong, weak float64) string {
	const clearLead = 0.25
	switch {
	case strong < weak:
		return "did worse"
	case strong == weak:
		return "did no better"
	case strong > weak+clearLead:
		return "did better"
	default:
		return "did little better"
	}
}

// date returns the date of the period's first answer, such as 2027-06-14, or "" if it is unknown.
func (p *period) date() string {
	if p.Day == 0 {
		return ""
	}
	return p.start().Format(time.DateOnly)
}

// start returns the start of the day of the period's first answer, which is in 1970 if that is unknown.
func (p *period) start() time.Time { return time.Unix(int64(p.Day)*24*3600, 0).UTC() }
