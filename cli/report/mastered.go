package report

import (
	"fmt"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

// FormatPercentOf formats part/whole as a percentage, or returns a dash if whole is 0.
func FormatPercentOf(part, whole int64) string {
	if whole == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f %%", 100*float64(part)/float64(whole))
}

// printMastered prints how often the test students answered correctly on skills that were reported as mastered, and the
// promised fraction.
func printMastered(p *session.Session, m *wire.MasteryResult) {
	if m != nil && m.Answers > 0 {
		p.Printf("mastered %s of the next answers were correct for %s; %.4g %% are promised\n",
			FormatPercentOf(m.Correct, m.Answers), humanize.Plural(int(m.Students), "held-out student"), 100*m.Right)
	}
}
