package gateway

import (
	"fmt"
	"strings"
	"time"

	"cohort/coordinator/wire"
)

// reasonOf says in words why a reply names its question, or none. isNew says that the student has not
// answered anything yet.
func reasonOf(r *wire.NextReply, c *choice, isNew bool) string {
	var all []string
	if r.Next == nil {
		all = append(all, "None of the questions may be asked now.")
	} else if r.At != "" && r.Target == 0 {
		all = append(all, fmt.Sprintf("A right answer is expected with P = %.2f on %s, the least of %s that may be asked.",
			r.Next.P, r.At[:len(time.DateOnly)], countOf(c.compared, "question")))
	} else {
		all = append(all, fmt.Sprintf("A right answer is expected with P = %.2f, the nearest to the wanted %.2f of %s that may be asked now.",
			r.Next.P, r.Target, countOf(c.compared, "question")))
	}
	if c.equals > 0 {
		all = append(all, fmt.Sprintf("About as near: %s. Which of them comes first varies with the student.", countOf(c.equals, "other question")))
	}
	if r.Recent > 0 {
		all = append(all, fmt.Sprintf("Left out, since the student was asked lately: %s.", countOf(r.Recent, "question")))
	}
	if c.skippedRun > 0 {
		all = append(all, fmt.Sprintf("Skill %s is left out after %s in a row (max_consecutive).", c.overused, countOf(c.MaxConsecutive, "answer")))
	}
	if c.skippedMastered > 0 {
		all = append(all, fmt.Sprintf("Left out because the skill is mastered: %s.", countOf(c.skippedMastered, "question")))
	}
	if r.Next != nil && isNew {
		all = append(all, "The student has not answered anything yet: this is what the model expects of anybody.")
	}
	if len(r.Blocked) > 0 {
		first := r.Blocked[0]
		all = append(all, fmt.Sprintf("Skill %s waits until %s is mastered%s.", first.Skill, first.Needs[0].Skill, masteryText(first.Needs[0], c.Mastered)))
		if n := len(r.Blocked); n > 1 {
			all = append(all, fmt.Sprintf("In all %s wait: see blocked.", countOf(n, "skill")))
		}
	}
	if len(r.Unknown) > 0 {
		all = append(all, fmt.Sprintf("The model does not know %s, such as %s.", countOf(len(r.Unknown), "skill"), r.Unknown[0]))
	}
	return strings.Join(all, " ")
}

// masteryText says how far a needed skill is.
func masteryText(n wire.NeededSkill, wanted float64) string {
	if n.Mastery == nil {
		return ", and the model does not know it"
	}
	if n.Mastered != "" {
		return ": " + n.Mastered
	}
	return fmt.Sprintf(": %.2f, and %.2f is wanted", *n.Mastery, wanted)
}

// countOf returns a number with what is counted, such as "2 questions".
func countOf(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprint(n, " ", what)
}
