package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const tableRow = "%7s  %-14s  %-21s  %-21s  %5s  %5s  %7s\n"

// table formats the results of an experiment. The first result is the baseline.
func (e *experiment) table(results []*result) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d skills, %d simulated students\n", e.world.name, e.world.skills(), e.students)
	fmt.Fprintf(&b, tableRow, "answers", "arm", "gained", "retained", "known", "early", "correct")
	for _, horizon := range e.horizons {
		baseline := results[0].outcomes[horizon]
		for k, r := range results {
			outcomes := r.outcomes[horizon]
			skills := func(of measure) string {
				if k == 0 {
					return fmt.Sprintf("%5.2f", mean(outcomes, of))
				}
				difference, margin := pairedDifference(outcomes, baseline, of)
				return fmt.Sprintf("%5.2f (%+.2f ± %.2f)", mean(outcomes, of), difference, margin)
			}
			percent := func(of measure) string { return fmt.Sprintf("%.0f %%", 100*mean(outcomes, of)) }
			fmt.Fprintf(&b, tableRow, fmt.Sprint(horizon), r.arm, skills(gained), skills(retained),
				percent(func(o outcome) float64 { return o.known }),
				percent(func(o outcome) float64 { return o.early }),
				percent(func(o outcome) float64 { return o.correct }))
		}
	}
	return b.String()
}

// writeTrace writes every answer of an arm to a CSV file in dir, with the student's true state before the answer.
func (e *experiment) writeTrace(dir string, r *result) error {
	text := bytes.NewBufferString("student,skill,item,time,correct,known,early\n")
	for _, s := range r.sessions {
		for k, a := range s.history {
			fmt.Fprintf(text, "%s,%d,%d,%d,%t,%t,%t\n", s.id, a.skill, a.item, a.time, a.correct, s.truths[k].known, s.truths[k].early)
		}
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("write the trace: %w", err)
	}
	if err := os.WriteFile(filepath.Join(dir, e.world.name+"-"+string(r.arm)+".csv"), text.Bytes(), 0o600); err != nil {
		return fmt.Errorf("write the trace: %w", err)
	}
	return nil
}
