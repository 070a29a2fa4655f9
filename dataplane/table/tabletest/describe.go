package tabletest

import (
	"fmt"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table"
)

// DescribeAnswers formats each answer as STUDENT:ITEM/SKILL, followed by + if it is correct and - if not. Students are
// named a, b, c in order of appearance.
func DescribeAnswers(events []dataplane.Event) string {
	students := map[string]int{}
	var answers []string
	for _, e := range events {
		if _, ok := students[e.Student]; !ok {
			students[e.Student] = len(students)
		}
		sign := "-"
		if e.Correct {
			sign = "+"
		}
		answers = append(answers, fmt.Sprintf("%c:%s/%s%s", 'a'+students[e.Student], e.Item, e.Skill, sign))
	}
	return strings.Join(answers, " ")
}

// DescribeSkills returns the skills of all events, each in quotes.
func DescribeSkills(events []dataplane.Event) (all string) {
	for _, e := range events {
		all += fmt.Sprintf("%q", e.Skill)
	}
	return all
}

// DescribeDrops returns how many rows were left out, and why.
func DescribeDrops(s table.Stats) (all string) {
	for _, d := range s.Dropped {
		all += fmt.Sprintf("%d %s at %s;", d.Rows, d.Reason, d.At)
	}
	return all
}
