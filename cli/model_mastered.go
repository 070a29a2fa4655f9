package cli

import (
	"fmt"
	"slices"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/wire"
)

// describePromise describes a model's mastery promise: the minimum fraction of correct answers that is expected on
// skills that the model reports as mastered.
func describePromise(m *wire.MasteryPromise) string {
	of := fmt.Sprintf("%.4g of 100 next answers are right", 100*m.Right)
	if row := slices.IndexFunc(m.From, func(p float64) bool { return p > 0 }); row > 0 {
		return fmt.Sprintf("%s, said from answer %d on", of, wire.MasteryRows()[row])
	} else if row < 0 {
		return "no verdicts: the training data does not show that " + of + "; " + mastery.DescribeLongRun(m.Right)
	}
	return of
}

// printMastered prints how often the test students answered correctly on skills that were reported as mastered, and the
// promised fraction (see describePromise). It warns if the data supports no promise, or if the promise did not hold.
func (p *program) printMastered(m *wire.MasteryResult) {
	if m == nil {
		return
	}
	if m.Answers > 0 {
		p.printf("mastered %s of the next answers were correct for %s; %.4g %% are promised\n",
			formatPercentOf(m.Correct, m.Answers), plural(int(m.Students), "held-out student"), 100*m.Right)
	}
	if warning := mastery.Warning(m); warning != "" {
		p.printf("warning: %s\n", warning)
	}
}
