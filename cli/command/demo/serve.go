package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/modelref"
	"cohort/cli/report"
	"cohort/cli/rollout"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	replicasWithin = time.Minute // timeout for replicas to become ready, including replicas of an earlier demo in the same --data-dir
	maxStay        = time.Hour   // how long the demo keeps serving without --stay; limited, because the terminal may be unattended
)

// keepsRunning reports whether the cluster and its web UI keep running after the demo. They keep running with --stay,
// and by default in an interactive terminal.
func (p *program) keepsRunning(c *cli.Context) bool {
	switch {
	case c.Bool("stay"):
		return true
	case c.Bool("once"), p.Quiet, p.Format == "json", p.Env["CI"] != "":
		return false
	}
	return p.Terminal() && session.OnTerminal(p.In) && session.OnTerminal(p.Out.W)
}

// A demonstration shows a pipeline's results and queries its model.
type demonstration struct {
	*program
	api        *client.Client
	url, model string
	deploys    bool // whether the pipeline deploys the model if it passes its gates
	job        string
	hasLanes   bool // whether the job has trained on workers; a job that reuses a training run has not
	version    int  // version that is serving, or 0 if there is none
	asked      []exampleExchange
}

// exampleExchange is an example request with its response.
type exampleExchange struct {
	Curl   string          `json:"curl"`
	Answer json.RawMessage `json:"answer"`
}

// run follows the pipeline until it ends, and then queries the model that is serving.
func (d *demonstration) run(ctx context.Context, id string) error {
	j, err := submit.Follow(ctx, d.Session, d.api, id)
	if err != nil {
		return err
	}
	d.job = id
	d.hasLanes = j.Training != nil
	if d.Format != "json" {
		if err := report.PrintJobOutcome(ctx, d.Session, d.api, j); err != nil {
			return err
		}
	}
	why := submit.JobError(j)
	if why == nil {
		r := j.Result.Summary()
		why = d.serve(ctx, d.deploys && r.Promoted != nil && *r.Promoted)
	}
	if d.Format == "json" {
		why = errors.Join(d.PrintJSON(demoOutput{JobView: j, URL: d.url, Version: d.version, Asked: d.asked}), why)
	}
	return why
}

// demoOutput is the demo's JSON output: the job, and the example requests with their responses.
type demoOutput struct {
	wire.JobView
	URL     string            `json:"url"`
	Version int               `json:"serving"`
	Asked   []exampleExchange `json:"asked"`

	Failover *failoverOutcome `json:"failover,omitempty"`
}

// serve waits until a version of the model is serving, and sends it the example requests. The boolean argument reports
// whether this pipeline deployed a version.
func (d *demonstration) serve(ctx context.Context, comes bool) error {
	all, err := d.api.Deployments(ctx)
	if err != nil {
		return err
	}
	if !comes && !slices.ContainsFunc(all, func(v wire.DeploymentView) bool { return v.Model == d.model && v.Status != wire.Ended }) {
		d.Inform("no version of %s is deployed, so no model is serving", d.model)
		return nil
	}
	version, err := d.await(ctx)
	if err != nil {
		return err
	}
	v, err := d.api.Version(ctx, d.model, strconv.Itoa(version))
	if err != nil {
		return err
	}
	m, err := modelref.ManifestOf(ctx, d.api, &v.ModelVersion)
	if err != nil {
		return err
	}
	named := ""
	if len(all) > 1 {
		named = d.model
	}
	examples := exampleRequests(m.Skills, named)
	if d.Format != "json" {
		examples = examples[:1] // a second request would push the results off the screen
	}
	for _, e := range examples {
		if err := d.ask(ctx, e); err != nil {
			return err
		}
	}
	d.version = version
	return nil
}

// await waits until one version has all of the traffic and its replicas are ready.
func (d *demonstration) await(ctx context.Context) (version int, err error) {
	limited, cancel := context.WithTimeout(ctx, replicasWithin)
	defer cancel()
	var index uint64
	for {
		s, next, err := d.api.Deployment(limited, d.model, index, session.FollowEvery)
		switch {
		case ctx.Err() != nil:
			return 0, ctx.Err()
		case limited.Err() != nil:
			return 0, fmt.Errorf("model %s is still not serving after %v", d.model, replicasWithin)
		case err != nil && !session.IsUnreachable(err):
			return 0, err
		case err == nil && s.Next == 0 && len(s.Routes) == 1 && rollout.ReadyAll(s, s.Routes[0].Version):
			return s.Routes[0].Version, nil
		case err == nil && s.Next == 0 && len(s.Routes) == 0:
			return 0, &exitcode.Error{
				Code: exitcode.JobFailed,
				Text: fmt.Sprintf("model %s is not serving: %s", d.model, humanize.ValueOrDash(humanize.OneLine(s.Reason))),
			}
		}
		index = next
		sleep.For(limited, session.FollowEvery/10)
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
	}
}

// suggestCommands prints commands that inspect the running cluster.
func (d *demonstration) suggestCommands() {
	more := []string{"cohort job status --addr " + d.url + " " + d.job}
	if d.version > 0 {
		d.Inform("\n%s@%d is serving at %s.", d.model, d.version, d.url)
		more = append(more, "cohort model show --addr "+d.url+" "+d.model, "cohort deploy status --addr "+d.url+" "+d.model)
	}
	d.Inform("\nYou can run these commands in another terminal:\n  %s", strings.Join(more, "\n  "))
}

// describeLink returns the demo's last line, which links to the job's screen. No punctuation follows the URL, because a
// terminal could take it for a part of the link.
func (d *demonstration) describeLink() string {
	screen := d.url + "/#/jobs/" + d.job
	if !d.hasLanes {
		return "See the job at " + screen
	}
	return "See the workers' lanes at " + screen + "/workers"
}

// serveUntilDone prints the link to the web UI, and blocks until ctx is done. Unless forever is true, it also returns after an
// hour, in case the terminal is unattended.
func (d *demonstration) serveUntilDone(ctx context.Context, forever bool) error {
	end := "Press Ctrl-C to stop the demo"
	var after <-chan time.Time
	if !forever {
		timer := time.NewTimer(maxStay)
		defer timer.Stop()
		after = timer.C
		end = end + "; it stops automatically in an hour"
	}
	d.Inform("\n%s.", end)
	d.Inform("%s", d.describeLink())
	select {
	case <-ctx.Done():
	case <-after:
		d.Inform("stopping the demo after one hour")
	}
	return nil
}
