package deploy

import (
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/report"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
)

// noteLastingFlags names the schedules that will deploy a model with the flags of "deploy start", instead of their own settings.
func (p *program) noteLastingFlags(c *cli.Context, api *client.Client, model string) {
	var flags []string
	for _, name := range []string{"replicas", "cache-mb", "strategy", "canary", "hold", "error-rate", "p99", "calibration", "for"} {
		if c.IsSet(name) {
			flags = append(flags, "--"+name)
		}
	}
	if len(flags) == 0 {
		return
	}
	schedules, err := api.Schedules(c.Context)
	report.WarnIfUnreadable(p.Session, "the schedules", err)
	for _, s := range schedules {
		spec, err := jobfile.ParseStored(s.Name, s.Spec)
		if err == nil && spec.Register.Model == model && spec.Deploys() {
			p.Inform("note: %s will also apply to later runs of schedule %s, until you submit its job file again", strings.Join(flags, ", "), s.Name)
		}
	}
}
