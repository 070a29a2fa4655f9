package cli

import (
	"fmt"
	"slices"

	"cohort/coordinator/wire"
)

// describePromise says what it means that a student has mastered a skill.
func describePromise(m *wire.MasteryPromise) string {
	of := fmt.Sprintf("%.4g of 100 next answers are right", 100*m.Right)
	if row := slices.IndexFunc(m.From, func(p float64) bool { return p > 0 }); row > 0 {
		return fmt.Sprintf("%s, said from answer %d on", of, wire.MasteryRows()[row])
	} else if row < 0 {
		return "nobody is: the validation students do not bear out that " + of
	}
	return of
}

// printMastered shows how a training run's promise held on the test students. It warns if the data support no promise, or if
// the test students did not keep it.
func (p *program) printMastered(m *wire.MasteryResult) {
	if m == nil {
		return
	}
	if !slices.ContainsFunc(m.From, func(from float64) bool { return from > 0 }) {
		p.printf("warning: no skill will be reported as mastered: the validation students do not show that %.4g %% of the next answers "+
			"are correct at any threshold; lower mastered.right, or train on more students\n", 100*m.Right)
		return
	}
	if m.Answers == 0 {
		return
	}
	p.printf("mastered %s of the next answers were correct for %s; %.4g %% are promised\n",
		shareOf(m.Correct, m.Answers), plural(int(m.Students), "held-out student"), 100*m.Right)
	if float64(m.Correct) < m.Right*float64(m.Answers) {
		p.printf("warning: the test set did not reach mastered.right; train on more students before you rely on the promise\n")
	}
}
