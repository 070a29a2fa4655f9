package alert

import (
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// Conditions reports on every condition, regardless of delays, silences and acknowledgements. An erasure is overdue after the
// default rule's delay.
func Conditions(in Input) []wire.AlertCondition {
	d := &evaluator{Input: in, problems: findProblems(in)}
	var all []wire.AlertCondition
	for _, r := range jobfile.DefaultAlertRules() {
		problems := d.problemsOf(r, false)
		c := wire.AlertCondition{Name: r.When, Count: len(problems)}
		c.Watched = slices.ContainsFunc(in.Rules, func(own jobfile.AlertRule) bool { return own.When == r.When })
		if len(problems) > 0 {
			c.Text = describeProblems(problems)
		}
		all = append(all, c)
	}
	return all
}
