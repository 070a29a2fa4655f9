package cli

import (
	"fmt"

	"cohort/coordinator/wire"
)

// printGroups shows how well a model predicts each group of the test answers, a table for each way to split them. Those
// of evaluations from before there were groups are nil.
func (p *program) printGroups(g *wire.AnswerGroups) error {
	if g == nil {
		return nil
	}
	p.printf("\nPrediction quality by group of answers (a dash means too few answers, or that all have the same outcome)\n")
	// Spaces give the tables columns of equal width.
	for _, split := range []struct {
		header string
		groups []wire.GroupMeasures
	}{
		{"EARLIER ANSWERS   ", g.EarlierAnswers},
		{"PAUSE ON THE SKILL", g.Pause},
		{"QUESTION          ", g.Question},
	} {
		if len(split.groups) == 0 {
			continue
		}
		rows := make([][]string, len(split.groups))
		for k, of := range split.groups {
			rows[k] = []string{of.Name, groupDigits(of.Answers), decimalOrDash(of.Candidate.AUC), decimalOrDash(of.Candidate.Calibration)}
		}
		p.printf("\n")
		if err := p.printTable(split.header+" | ANSWERS | AUC    | CALIBRATION ERROR", rows); err != nil {
			return err
		}
	}
	return nil
}

// decimalOrDash returns a measure, or a dash where there are too few answers for it.
func decimalOrDash(x *float64) string {
	if x == nil {
		return "-"
	}
	return fmt.Sprintf("%.4f", *x)
}
