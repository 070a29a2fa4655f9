package advice

import (
	"fmt"
	"strings"
	"time"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
)

// explain says why a response recommends its question, or why it recommends none.
func (c *chooser) explain(r *wire.NextReply) string {
	var sentences []string
	if c.model.P == nil {
		sentences = append(sentences, "No model is serving, so the choice uses only the student's own answers.")
	}
	if r.Finished {
		sentences = append(sentences, "All skills are done.")
	}
	switch {
	case r.Next == nil:
		sentences = append(sentences, "None of the questions is eligible now.")
	case c.byTarget:
		sentences = append(sentences, c.explainNearest(r)...)
	default:
		sentences = append(sentences, c.explainDecision(r)...)
	}
	if len(r.Cycle) > 0 {
		sentences = append(sentences, fmt.Sprintf(`The prerequisites have a cycle, so correct the field "after": %s needs %s.`,
			strings.Join(r.Cycle, " needs "), r.Cycle[0]))
	}
	if len(r.Blocked) > 0 {
		sentences = append(sentences, c.explainBlock(r.Blocked[0]))
		if n := len(r.Blocked); n > 1 {
			sentences = append(sentences, fmt.Sprintf("In total, %s are blocked: see the blocked field.", formatCount(n, "skill")))
		}
	}
	if len(r.Unknown) > 0 {
		sentences = append(sentences, fmt.Sprintf("The model does not know %s, such as %s.", formatCount(len(r.Unknown), "skill"), r.Unknown[0]))
	}
	return strings.Join(sentences, " ")
}

// explainDecision returns the sentences that explain the policy's choice.
func (c *chooser) explainDecision(r *wire.NextReply) (sentences []string) {
	sentences = append(sentences, explainPurpose(c.skill, *r.Known))
	if c.skill.stuckOn != "" && c.skill.purpose != wire.PurposePrerequisite {
		sentences = append(sentences, fmt.Sprintf("The student is stuck on skill %s, so another question comes first.", c.skill.stuckOn))
	}
	if c.skill.overused != "" {
		sentences = append(sentences, explainOveruse(c.skill.overused, c.request.MaxConsecutive))
	}
	if c.isFutileRepeat(r.Next) {
		sentences = append(sentences, fmt.Sprintf("The student has just answered this item, and a retry is no evidence: offer more items of skill %s.", c.skill.name))
	}
	if c.item.Compared > 1 {
		sentences = append(sentences, fmt.Sprintf("Of %s on the skill, this item is closest to the target of %.2f, with a predicted probability of a correct answer of %.2f.",
			formatCount(c.item.Compared, "eligible question"), r.Target, r.Next.P))
	}
	return sentences
}

// isFutileRepeat reports whether the chosen question repeats the last item of an open skill on which repeats do not count.
func (c *chooser) isFutileRepeat(q *wire.AskedQuestion) bool {
	skill := c.options[c.numbers[c.skill.name]]
	return !skill.isNew() && !skill.isDone() && !skill.progress.CountsRepeats() && c.student.items.endsWith(q.Item)
}

// explainPurpose returns the sentence that says why the policy chose a skill. known is the probability that the student
// knows the skill.
func explainPurpose(choice skillChoice, known float64) string {
	var text string
	switch choice.purpose {
	case wire.PurposeStart:
		return fmt.Sprintf("Skill %s is the next new skill.", choice.name)
	case wire.PurposePractice:
		text = fmt.Sprintf("Skill %s needs more practice", choice.name)
	case wire.PurposeExtra:
		text = fmt.Sprintf("Skill %s is done, but the model advises extra practice", choice.name)
	case wire.PurposeStuck:
		text = fmt.Sprintf("The student is stuck on skill %s, which needs more practice", choice.name)
	case wire.PurposePrerequisite:
		text = fmt.Sprintf("The student is stuck on skill %s, so its prerequisite %s is checked", choice.stuckOn, choice.name)
	case wire.PurposeRefresh:
		text = fmt.Sprintf("Skill %s is due for review", choice.name)
	default:
		text = fmt.Sprintf("No other skill needs practice now, so skill %s, which was practised longest ago, is reviewed", choice.name)
	}
	return fmt.Sprintf("%s: the probability that the student knows it is %.2f.", text, known)
}

// explainNearest returns the sentences that explain the choice of the question nearest to the target. A request with a
// date has no default target, so without a target its choice is the lowest P(correct).
func (c *chooser) explainNearest(r *wire.NextReply) (sentences []string) {
	compared := formatCount(c.item.Compared, "eligible question")
	if r.At != "" && r.Target == 0 {
		date := r.At[:len(time.DateOnly)]
		sentences = append(sentences, fmt.Sprintf("The predicted probability of a correct answer is %.2f on %s, the lowest of %s.",
			r.Next.P, date, compared))
	} else {
		sentences = append(sentences, fmt.Sprintf("The predicted probability of a correct answer is %.2f, the closest to the target of %.2f among %s.",
			r.Next.P, r.Target, compared))
	}
	if c.item.Tied > 0 {
		sentences = append(sentences, fmt.Sprintf("It is nearly tied with %s; ties are broken differently for each student.", formatCount(c.item.Tied, "other question")))
	}
	if r.Recent > 0 {
		sentences = append(sentences, fmt.Sprintf("Skipped %s that the student was asked recently.", formatCount(r.Recent, "question")))
	}
	if c.item.SkippedRun > 0 {
		sentences = append(sentences, explainOveruse(c.skill.overused, c.request.MaxConsecutive))
	}
	if c.item.SkippedLearned > 0 {
		sentences = append(sentences, fmt.Sprintf("Skipped %s on mastered skills.", formatCount(c.item.SkippedLearned, "question")))
	}
	if c.student.record.FirstTries() == 0 {
		sentences = append(sentences, "The student has no answers yet, so this is the model's prediction for any new student.")
	}
	return sentences
}

func explainOveruse(skill string, maxConsecutive int) string {
	return fmt.Sprintf("Skipped skill %s after %s in a row (max_consecutive).", skill, formatCount(maxConsecutive, "answer"))
}

// explainBlock explains why a skill is blocked, by its first unmet prerequisite.
func (c *chooser) explainBlock(b wire.BlockedSkill) string {
	need := b.Needs[0]
	if !c.byTarget {
		known := min(*need.Known, progress.MoveOn-0.01) // keeps the rounded value below the threshold
		return fmt.Sprintf("Skill %s is blocked until the student knows %s: the probability is %.2f, and %.2f is required.",
			b.Skill, need.Skill, known, progress.MoveOn)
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
