package report

import (
	"time"

	"cohort/cli/humanize"
	"cohort/cli/modelref"
	"cohort/cli/progress"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

// printStarter prints why a pipeline skipped its training, and whether the starter remains in production.
func printStarter(p *session.Session, r Result) {
	if r.Skipped != "" {
		p.Printf("\ntraining skipped: %s\n", progress.OneLine(r.Skipped))
	}
	s := r.Starter
	replaced := r.Promoted != nil && *r.Promoted
	switch {
	case s == nil || replaced:
	case s.Promoted:
		p.Printf("starter  %s@%d was put into production\n", s.Model, s.Version)
	default:
		p.Printf("starter  %s@%d was kept in production\n", s.Model, s.Version)
	}
}

// StarterRows returns the table rows that describe a starter version.
func StarterRows(v wire.ModelVersion) [][]string {
	return [][]string{
		{"version", modelref.RefOf(&v)},
		{"stage", string(v.Stage)},
		{"made", time.UnixMilli(v.Created).UTC().Format(time.RFC3339)},
		{"job", humanize.ValueOrDash(v.Job)},
		{"network", "starter: not trained; accepts any skill, and learns difficulties from live answers"},
		{"weights", v.Weights},
		{"weights_sha256", v.WeightsHash},
		{"manifest", v.Manifest},
		{"signed by", humanize.ValueOrDash(v.Key)},
		{"course", humanize.ValueOrDash(v.Course)},
		{"notes", humanize.ValueOrDash(progress.OneLine(v.Notes))},
	}
}
