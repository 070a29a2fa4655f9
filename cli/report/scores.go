package report

import (
	"time"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

// printScores prints the summary of a job that has scored students.
func printScores(p *session.Session, s *wire.ScoreSummary) {
	if s == nil {
		return
	}
	p.Printf("\nscored %s with %s@%d at %s: %s\n", humanize.Plural(int(s.Students), "student"), s.Model, s.Version,
		time.UnixMilli(s.At).UTC().Format(time.RFC3339), humanize.Plural(int(s.Rows), "row"))
	if s.Location != "" {
		p.Printf("written to %s\n", s.Location)
	}
}
