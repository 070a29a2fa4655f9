package gateway

import (
	"fmt"
	"strings"
	"time"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// reasonOf explains why a response recommends its question, or why it recommends none. isNew is true if the student has
// no answers yet.
func reasonOf(r *wire.NextReply, c *chooser, isNew bool) string {
	var sentences []string
	switch {
	case r.Next == nil:
		sentences = append(sentences, "None of the questions is eligible now.")
	case c.byPolicy:
		sentences = explainDecision(r, c)
	default:
		sentences = explainNearest(r, c, isNew)
	}
	if len(r.Blocked) > 0 {
		sentences = append(sentences, explainBlock(r.Blocked[0], c))
		if n := len(r.Blocked); n > 1 {
			sentences = append(sentences, fmt.Sprintf("In total, %s are blocked: see the blocked field.", formatCount(n, "skill")))
		}
	}
	if len(r.Unknown) > 0 {
		sentences = append(sentences, fmt.Sprintf("The model does not know %s, such as %s.", formatCount(len(r.Unknown), "skill"), r.Unknown[0]))
	}
	return strings.Join(sentences, " ")
}

// explainNearest returns the sentences that explain the choice of the question nearest to the target. A request with a
// date has no default target, so without a target its choice is the lowest P(correct). isNew is true if the student has
// no answers yet.
func explainNearest(r *wire.NextReply, c *chooser, isNew bool) (sentences []string) {
	compared := formatCount(c.chosen.Compared, "eligible question")
	if r.At != "" && r.Target == 0 {
		date := r.At[:len(time.DateOnly)]
		sentences = append(sentences, fmt.Sprintf("The predicted probability of a correct answer is %.2f on %s, the lowest of %s.",
			r.Next.P, date, compared))
	} else {
		sentences = append(sentences, fmt.Sprintf("The predicted probability of a correct answer is %.2f, the closest to the target of %.2f among %s.",
			r.Next.P, r.Target, compared))
	}
	if c.chosen.Tied > 0 {
		sentences = append(sentences, fmt.Sprintf("It is nearly tied with %s; ties are broken differently for each student.", formatCount(c.chosen.Tied, "other question")))
	}
	if r.Recent > 0 {
		sentences = append(sentences, fmt.Sprintf("Skipped %s that the student was asked recently.", formatCount(r.Recent, "question")))
	}
	if c.chosen.SkippedRun > 0 {
		sentences = append(sentences, explainOveruse(c.overused, c.MaxConsecutive))
	}
	if c.chosen.SkippedLearned > 0 {
		sentences = append(sentences, fmt.Sprintf("Skipped %s on mastered skills.", formatCount(c.chosen.SkippedLearned, "question")))
	}
	if isNew {
		sentences = append(sentences, "The student has no answers yet, so this is the model's prediction for any new student.")
	}
	return sentences
}

func explainOveruse(skill string, maxConsecutive int) string {
	return fmt.Sprintf("Skipped skill %s after %s in a row (max_consecutive).", skill, formatCount(maxConsecutive, "answer"))
}

// explainBlock explains why a skill is blocked, by its first unmet prerequisite.
func explainBlock(b wire.BlockedSkill, c *chooser) string {
	need := b.Needs[0]
	if c.byPolicy && need.Mastery != nil {
		known := min(*need.Known, advice.MoveOn-0.01) // keeps the rounded value below the threshold
		return fmt.Sprintf("Skill %s is blocked until the student knows %s: the probability is %.2f, and %.2f is required.",
			b.Skill, need.Skill, known, advice.MoveOn)
	}
	return fmt.Sprintf("Skill %s is blocked until %s is mastered%s.", b.Skill, need.Skill, masteryText(need, c.threshold()))
}

// masteryText returns the clause that explains why a prerequisite is not met, including its leading punctuation. wanted
// is the mastery threshold.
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

// formatCount formats a count with its noun, such as "2 questions".
func formatCount(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
