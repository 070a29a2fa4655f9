package cli

import (
	"time"

	"cohort/coordinator/wire"
)

// printStarter prints why a pipeline skipped its training, and whether the starter remains in production.
func (p *program) printStarter(r result) {
	if r.Skipped != "" {
		p.printf("\ntraining skipped: %s\n", oneLine(r.Skipped))
	}
	s := r.Starter
	replaced := r.Promoted != nil && *r.Promoted
	switch {
	case s == nil || replaced:
	case s.Promoted:
		p.printf("starter  %s@%d was put into production\n", s.Model, s.Version)
	default:
		p.printf("starter  %s@%d was kept in production\n", s.Model, s.Version)
	}
}

// starterRows returns the table rows that describe a starter version.
func starterRows(v wire.ModelVersion) [][]string {
	return [][]string{
		{"version", refOf(&v)},
		{"stage", string(v.Stage)},
		{"made", time.UnixMilli(v.Created).UTC().Format(time.RFC3339)},
		{"job", valueOrDash(v.Job)},
		{"network", "starter: not trained; accepts any skill, and learns difficulties from live answers"},
		{"weights", v.Weights},
		{"weights_sha256", v.WeightsHash},
		{"manifest", v.Manifest},
		{"signed by", valueOrDash(v.Key)},
		{"course", valueOrDash(v.Course)},
		{"notes", valueOrDash(oneLine(v.Notes))},
	}
}
