// Package rollout follows a deployment until its traffic has moved, and describes its progress.
package rollout

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// TrafficOf formats routes as "90 % @1, 10 % @2".
func TrafficOf(routes []wire.Route) string {
	parts := make([]string, len(routes))
	for k, r := range routes {
		parts[k] = fmt.Sprintf("%d %% @%d", r.Percent, r.Version)
	}
	return humanize.ValueOrDash(strings.Join(parts, ", "))
}

// AwaitRollback returns a model's deployment. If a rollback is starting replicas, it first waits until the traffic has moved.
func AwaitRollback(ctx context.Context, p *session.Session, api *client.Client, model string) (wire.DeploymentView, error) {
	d, _, err := api.Deployment(ctx, model, 0, 0)
	target := d.Next
	if err != nil || d.Returning == "" || target == 0 {
		return d, err
	}
	d, err = FollowDeployment(ctx, p, api, model, target)
	if err != nil {
		return d, err
	}
	return d, Failure(d, target)
}

// FollowDeployment prints a rollout's progress until the rollout completes or stops. If the user shifts the traffic
// manually, it returns once all replicas of the version are ready.
func FollowDeployment(ctx context.Context, p *session.Session, api *client.Client, model string, version int) (wire.DeploymentView, error) {
	var index uint64
	var gone time.Time
	told := ""
	for {
		d, next, err := api.Deployment(ctx, model, index, session.FollowEvery)
		switch {
		case ctx.Err() != nil:
			return d, ctx.Err()
		case err == nil:
			gone = time.Time{}
			index = next
			if line := ProgressOf(d, version); line != told {
				p.Inform("%s", line)
				told = line
			}
			if d.Next != version || (!d.Auto && ReadyAll(d, version)) {
				return d, nil
			}
		case !session.IsUnreachable(err) || (!gone.IsZero() && time.Since(gone) > session.FollowAway):
			return d, err
		case gone.IsZero():
			gone = time.Now()
			p.Inform("%s; waiting", humanize.OneLine(err.Error()))
		}
		if !sleep.For(ctx, session.FollowEvery/2) {
			return d, ctx.Err()
		}
	}
}

// ProgressOf describes a deployment's traffic, and how many replicas of a version are ready.
func ProgressOf(d wire.DeploymentView, version int) string {
	parts := []string{fmt.Sprintf("%s: %s", d.Status, TrafficOf(d.Routes))}
	for _, v := range d.Versions {
		if v.Version == version {
			parts = append(parts, fmt.Sprintf("%d of %d replicas ready", v.Ready, v.Wanted))
			if v.Reason != "" {
				parts = append(parts, humanize.OneLine(v.Reason))
			}
		}
	}
	return strings.Join(parts, "; ")
}

// ReadyAll reports whether all replicas of a version are ready.
func ReadyAll(d wire.DeploymentView, version int) bool {
	for _, v := range d.Versions {
		if v.Version == version {
			return v.Ready == v.Wanted
		}
	}
	return false
}

// Failure returns an error if the rollout stopped before the version went live.
func Failure(d wire.DeploymentView, version int) error {
	if d.Next == version || (len(d.Routes) == 1 && d.Routes[0].Version == version) {
		return nil
	}
	return &exitcode.Error{
		Code: exitcode.JobFailed,
		Text: "version " + strconv.Itoa(version) + " did not go live: " + humanize.ValueOrDash(d.Reason),
	}
}
