// Package deploy implements "cohort deploy", which serves model versions and moves their traffic.
package deploy

import (
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/rollout"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/scheduler/shadow"
	"cohort/coordinator/wire"
)

type program struct{ *session.Session }

// Command returns the command "cohort deploy".
func Command(s *session.Session) *cli.Command { return (&program{s}).deployCommand() }

func (p *program) deployCommand() *cli.Command {
	return &cli.Command{
		Name: "deploy", Usage: "deploy models and manage their traffic", HideHelp: true,
		Subcommands: []*cli.Command{
			p.deployListCommand(), p.deployStatusCommand(), p.deployStartCommand(), p.deployScaleCommand(),
			p.deployPromoteCommand(), p.deployRollbackCommand(), p.deployStopCommand(),
		},
	}
}

func deployCheckFlag() cli.Flag {
	return &cli.UintFlag{Name: "check-index", Usage: "fail unless the deployment's modify_index is still `N`"}
}

func (p *program) deployListCommand() *cli.Command {
	return p.Command("list", "", "list deployments", session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		all, err := api.Deployments(c.Context)
		if err != nil {
			return err
		}
		now := time.Now()
		return session.PrintList(p.Session, all, func(d wire.DeploymentView) string { return d.Model },
			"MODEL | STATUS | TRAFFIC | ON ITS WAY | MOVED | DEFAULT | REASON", func(d wire.DeploymentView) []string {
				return []string{
					d.Model, string(d.Status), rollout.TrafficOf(d.Routes), humanize.VersionOrDash(d.Next),
					humanize.TimeAgo(d.Moved, now), humanize.ValueOrDash(map[bool]string{true: "yes"}[d.Default]),
					humanize.ValueOrDash(humanize.OneLine(d.Reason)),
				}
			})
	})
}

// deployment returns an API client and the deployment of the model in the command's first argument.
func (p *program) deployment(c *cli.Context) (*client.Client, wire.DeploymentView, error) {
	api, err := p.Client(c)
	if err != nil {
		return nil, wire.DeploymentView{}, err
	}
	d, _, err := api.Deployment(c.Context, c.Args().First(), 0, 0)
	return api, d, err
}

func (p *program) deployStatusCommand() *cli.Command {
	const summary = "show a deployment's traffic, replicas and live metrics"
	c := p.Command("status", "MODEL", summary, session.ClientFlags(), func(c *cli.Context) error {
		_, d, err := p.deployment(c)
		if err != nil {
			return err
		}
		if err := p.printDeployment(d); err != nil {
			return err
		}
		return p.printReplicas(d)
	})
	c.Description = `REQUESTS, ERRORS and P99 cover the last ten seconds. CALIBRATION is the difference between the
mean predicted probability and the observed fraction of correct answers. CALIBRATION and AUC
cover up to 1,000 of the most recent answers. An answer counts only if the version made a
prediction before the answer arrived.`
	return c
}

func (p *program) printDeployment(d wire.DeploymentView) error {
	switch {
	case p.Format == "json":
		return p.PrintJSON(d)
	case p.Quiet:
		p.Printf("%s\n", d.Status)
		return nil
	}
	p.Printf("%s  %s", d.Model, d.Status)
	if d.Status == wire.Starting && !d.Auto && rollout.ReadyAll(d, d.Next) {
		p.Printf("  version %d is ready; to move the traffic, run \"cohort deploy promote %s\"", d.Next, d.Model)
	} else if d.Reason != "" {
		p.Printf("  %s", humanize.OneLine(d.Reason))
	}
	p.Printf("\n")
	if d.KeepsDefault {
		p.Printf("default model: records the attempts that do not name a model, but predicts nothing until it serves again\n")
	} else if d.Default {
		p.Printf("default model: serves requests that do not name a model\n")
	}
	if note := latencyNote(d); note != "" {
		p.Printf("%s\n", note)
	}
	if len(d.Versions) == 0 {
		return nil
	}
	rows := make([][]string, len(d.Versions))
	for k, v := range d.Versions {
		rows[k] = append([]string{
			fmt.Sprintf("%s@%d", d.Model, v.Version), fmt.Sprintf("%d %%", v.Percent), fmt.Sprintf("%d/%d", v.Ready, v.Wanted),
		}, liveMetricCells(v.Live)...)
		rows[k] = append(rows[k], humanize.ValueOrDash(humanize.OneLine(noteOf(d, v))))
	}
	return p.PrintTable("VERSION | TRAFFIC | READY | REQUESTS | ERRORS | P99 | CALIBRATION | AUC | NOTE", rows)
}

// latencyNote says whether a new version that exceeds the latency threshold will be rolled back. It returns "" if there is no
// such version.
func latencyNote(d wire.DeploymentView) string {
	candidate, baseline := d.Trial()
	var live *wire.LiveStats
	canCompare := false
	for _, v := range d.Versions {
		switch v.Version {
		case candidate:
			live = v.Live
		case baseline:
			canCompare = v.Ready > 0
		}
	}
	if live == nil || d.Spec.P99MS == 0 || live.P99MS <= d.Spec.P99MS {
		return ""
	}

	slow := fmt.Sprintf("version %d exceeds the p99 threshold of %g ms", candidate, d.Spec.P99MS)
	c := live.LatencyComparison
	cause := shadow.ExplainSlowness(*live, baseline)
	switch {
	case !canCompare:
		return fmt.Sprintf("%s; if this lasts, it is rolled back as soon as version %d has a replica", slow, baseline)
	case cause != "":
		return fmt.Sprintf("%s, and is rolled back if this lasts: %s", slow, cause)
	case c == nil:
		return fmt.Sprintf("%s, but version %d has not been measured on the same requests; no rollback is due", slow, baseline)
	}
	return fmt.Sprintf("%s, but version %d is not clearly faster, so no rollback is due: %s", slow, baseline, shadow.DescribeLatency(c))
}

// printReplicas prints a table of a deployment's replicas, unless the output is JSON or quiet.
func (p *program) printReplicas(d wire.DeploymentView) error {
	var rows [][]string
	for _, v := range d.Versions {
		for _, r := range v.Replicas {
			rows = append(rows, []string{r.Task, fmt.Sprintf("%s@%d", d.Model, v.Version), humanize.ValueOrDash(r.Node), replicaStatus(r)})
		}
	}
	if len(rows) == 0 || p.Format == "json" || p.Quiet {
		return nil
	}
	p.Printf("\n")
	return p.PrintTable("REPLICA | VERSION | WORKER | STATUS", rows)
}

func replicaStatus(r wire.DeployedReplica) string {
	switch {
	case r.Node == "":
		return "pending"
	case r.Addr == "":
		return "loading"
	case r.Slow:
		return "slow"
	}
	return "ready"
}

// liveMetricCells returns the table cells for a version's recent metrics: requests, error rate, p99 latency,
// calibration error and AUC. A metric without data is a dash.
func liveMetricCells(s *wire.LiveStats) []string {
	cells := []string{"-", "-", "-", "-", "-"}
	if s != nil && s.Requests > 0 {
		cells = []string{fmt.Sprint(s.Requests), fmt.Sprintf("%.2f %%", 100*s.ErrorRate()), fmt.Sprintf("%.1f ms", s.P99MS), "-", "-"}
	}
	if s != nil && s.Answers > 0 {
		cells[3] = fmt.Sprintf("%.3f of %d", s.Calibration(), s.Answers)
	}
	if s != nil && s.AUC != nil {
		cells[4] = fmt.Sprintf("%.3f", *s.AUC)
	}
	return cells
}

// noteOf describes a version's role in the deployment, and the reason if some of its replicas are not serving.
func noteOf(d wire.DeploymentView, v wire.DeployedVersion) string {
	role := ""
	switch v.Version {
	case d.Next:
		role = "being rolled out"
	case d.Previous:
		role = "kept for a rollback"
	}
	if role != "" && v.Reason != "" {
		return role + ": " + v.Reason
	}
	return role + v.Reason
}
