package gateway

import (
	"fmt"
	"strings"
	"time"

	"cohort/coordinator/serving/advice"
	"cohort/coordinator/wire"
)

// reasonOf explains why a response recommends its question, or why it recommends none. isNew is true if the student has
// no answers yet.
func reasonOf(r *wire.NextReply, c *choice, isNew bool) string {
	var all []string
	switch {
	case r.Next == nil:
		all = append(all, "None of the questions is eligible now.")
	case c.byPolicy:
		all = explainDecision(r, c)
	default:
		all = explainNearest(r, c, isNew)
	}
	if len(r.Blocked) > 0 {
		all = append(all, explainBlock(r.Blocked[0], c))
		if n := len(r.Blocked); n > 1 {
			all = append(all, fmt.Sprintf("In total, %s are blocked: see the blocked field.", countOf(n, "skill")))
		}
	}
	if len(r.Unknown) > 0 {
		all = append(all, fmt.Sprintf("The model does not know %s, such as %s.", countOf(len(r.Unknown), "skill"), r.Unknown[0]))
	}
	return strings.Join(all, " ")
}

// explainNearest returns the sentences that explain the choice of the question nearest to the target.
func explainNearest(r *wire.NextReply, c *choice, isNew bool) (all []string) {
	if r.At != "" && r.Target == 0 {
		all = append(all, fmt.Sprintf("The predicted probability of a correct answer is %.2f on %s, the lowest of %s.",
			r.Next.P, r.At[:len(time.DateOnly)], countOf(c.chosen.Compared, "eligible question")))
	} else {
		all = append(all, fmt.Sprintf("The predicted probability of a correct answer is %.2f, the closest to the target of %.2f among %s.",
			r.Next.P, r.Target, countOf(c.chosen.Compared, "eligible question")))
	}
	if c.chosen.Tied > 0 {
		all = append(all, fmt.Sprintf("It is nearly tied with %s; ties are broken differently for each student.", countOf(c.chosen.Tied, "other question")))
	}
	if r.Recent > 0 {
		all = append(all, fmt.Sprintf("Skipped %s that the student was asked recently.", countOf(r.Recent, "question")))
	}
	if c.chosen.SkippedRun > 0 {
		all = append(all, explainOveruse(c.overused, c.MaxConsecutive))
	}
	if c.chosen.SkippedLearned > 0 {
		all = append(all, fmt.Sprintf("Skipped %s on mastered skills.", countOf(c.chosen.SkippedLearned, "question")))
	}
	if isNew {
		all = append(all, "The student has no answers yet, so this is the model's prediction for any new student.")
	}
	return all
}

func explainOveruse(skill string, maxConsecutive int) string {
	return fmt.Sprintf("Skipped skill %s after %s in a row (max_consecutive).", skill, countOf(maxConsecutive, "answer"))
}

// explainBlock explains why a skill is blocked, by its first unmet prerequisite.
func explainBlock(b wire.BlockedSkill, c *choice) string {
	need := b.Needs[0]
	if c.byPolicy && need.Mastery != nil {
		return fmt.Sprintf("Skill %s is blocked until the student knows %s: the probability is %.2f, and %.2f is required.",
			b.Skill, need.Skill, min(*need.Known, advice.MoveOn-0.01), advice.MoveOn) // min keeps the rounded value below the threshold
	}
	return fmt.Sprintf("Skill %s is blocked until %s is mastered%s.", b.Skill, need.Skill, masteryText(need, c.threshold()))
}

// masteryText explains why a prerequisite is not met.
func masteryText(n wire.NeededSkill, wanted float64) string {
	if n.Mastery == nil {
		return ", but the model does not know that skill"
	}
	if n.Mastered != "" {
		return ": " + n.Mastered
	}
	if n.Unproven && *n.Mastery >= wanted {
		return ": the student has too few correct answers on it"
	}
	return fmt.Sprintf(": mastery is %.2f, and %.2f is required", *n.Mastery, wanted)
}

// countOf formats a count with its noun, such as "2 questions".
func countOf(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprint(n, " ", what)
}
