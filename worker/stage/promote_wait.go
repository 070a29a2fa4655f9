package stage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/support/sleep"
	"cohort/worker/task"
)

const (
	// serveWithin limits the wait for a version to serve. It exceeds the ten minutes after which the leader gives up on
	// replicas that do not start, because the leader's error is more precise.
	serveWithin = 15 * time.Minute
	// pollPause is the minimum time between two reads of a deployment.
	pollPause = 50 * time.Millisecond
)

// awaitRestart waits while a model without traffic is being started, because that rollout would block the stage's own. Submitting
// a job file restarts a stopped model. The leader ends the rollout if its replicas do not start.
func awaitRestart(ctx context.Context, env task.Env, s wire.PromoteSettings) error {
	if s.Deploy == nil || s.Replaces != 0 {
		return nil
	}
	index := uint64(0)
	for {
		d, next, err := env.Registry.Deployment(ctx, s.Name, index)
		if refused, ok := errors.AsType[*wire.Error](err); ok && refused.Code == wire.CodeNotFound {
			return nil
		}
		if err != nil {
			return fmt.Errorf("cannot read the deployment of model %s: %w", s.Name, err)
		}
		if d.Status != wire.Starting || !d.Auto || len(d.Routes) > 0 {
			return nil
		}
		index = next
		env.Progress(wire.Progress{Message: d.Reason})
		if !sleep.For(ctx, pollPause) {
			return context.Cause(ctx)
		}
	}
}

// awaitServing waits until a version has traffic and a ready replica. A canary rollout reaches this point at its first
// step. The last argument is the Raft index at which the deployment was accepted. If the version cannot serve, the
// error is not retryable. It does not wait if a user had already stopped the model.
func awaitServing(ctx context.Context, env task.Env, model string, version int, started uint64) error {
	deadline := time.Now().Add(serveWithin)
	index := uint64(0)
	for {
		d, next, err := env.Registry.Deployment(ctx, model, index)
		if err != nil {
			return fmt.Errorf("cannot read the deployment of model %s: %w", model, err)
		}
		index = next
		if index >= started { // ignore older views: a new leader may not have applied the deployment's start yet
			serves, waiting, failure := servingState(d, version)
			wasOnlyPromoted := d.Stopped && d.ModifyIndex < started
			if serves || wasOnlyPromoted {
				return nil
			}
			if failure == "" && time.Now().After(deadline) {
				failure = fmt.Sprintf("after %.0f minutes, %s", serveWithin.Minutes(), waiting)
			}
			if failure != "" {
				return &dataplane.InputError{
					File: fmt.Sprintf("%s@%d is not serving", model, version),
					Text: fmt.Sprintf(`%s; see "cohort deploy status %s"`, failure, model),
				}
			}
			env.Progress(wire.Progress{Message: waiting})
		}
		if !sleep.For(ctx, pollPause) {
			return context.Cause(ctx)
		}
	}
}

// servingState reports whether a version is serving. If it is not, one of the two strings is set: the first says what
// the version is waiting for, and the second why it cannot serve without manual intervention.
func servingState(d wire.DeploymentView, version int) (serves bool, waiting, failure string) {
	k := slices.IndexFunc(d.Versions, func(v wire.DeployedVersion) bool { return v.Version == version })
	if k < 0 || (d.Share(version) == 0 && d.Next != version) {
		return false, "", fmt.Sprintf("the deployment is %s: %s", d.Status, d.Reason)
	}
	v := d.Versions[k]
	switch {
	case v.Percent > 0 && v.Ready > 0:
		return true, "", ""
	case v.Percent == 0 && !d.Auto:
		return false, "", fmt.Sprintf(`it was started with --manual, so it gets no traffic until you run "cohort deploy promote %s"`, d.Model)
	}
	waiting = fmt.Sprintf("%d of %d replicas are ready", v.Ready, v.Wanted)
	if v.Reason != "" {
		waiting += ": " + v.Reason
	}
	return false, waiting, ""
}
