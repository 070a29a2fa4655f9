package report

import (
	"fmt"
	"slices"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/student/mastery"
	"cohort/coordinator/wire"
)

// FormatPercentOf formats part/whole as a percentage, or returns a dash if whole is 0.
func FormatPercentOf(part, whole int64) string {
	if whole == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f %%", 100*float64(part)/float64(whole))
}

// DescribePromise describes a model's mastery promise: the minimum fraction of correct answers that is expected on
// skills that the model reports as mastered.
func DescribePromise(m *wire.MasteryPromise) string {
	of := fmt.Sprintf("%.4g of 100 next answers are right", 100*m.Right)
	if row := slices.IndexFunc(m.From, func(p float64) bool { return p > 0 }); row > 0 {
		return fmt.Sprintf("%s, said from answer %d on", of, wire.MasteryRows()[row])
	} else if row < 0 {
		return "no verdicts: the training data does not show that " + of + "; " + mastery.DescribeLongRun(m.Right)
	}
	return of
}

// printMastered prints how often the test students answered correctly on skills that were reported as mastered, and the
// promised fraction (see DescribePromise). It warns if the data supports no promise, or if the promise did not hold.
func printMastered(p *session.Session, m *wire.MasteryResult) {
	if m == nil {
		return
	}
	if m.Answers > 0 {
		p.Printf("mastered %s of the next answers were correct for %s; %.4g %% are promised\n",
			FormatPercentOf(m.Correct, m.Answers), humanize.Plural(int(m.Students), "held-out student"), 100*m.Right)
	}
	if warning := mastery.Warning(m); warning != "" {
		p.Printf("warning: %s\n", warning)
	}
}
