package stage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/worker/task"
)

// promoteResult is the result of a promotion, as JSON.
type promoteResult struct {
	Promoted  bool   `json:"promoted"`
	Version   int    `json:"version"`
	Why       string `json:"why"`
	Postponed bool   `json:"postponed,omitempty"` // see wire.CodePostponed and wire.PromoteSettings.Replaces
	OlderRun  bool   `json:"older_run,omitempty"` // see wire.CodeOlderRun
}

// runPromote asks the coordinator to promote a version to production. The stage succeeds without a promotion if the
// candidate is merely no better than the other models, was rolled back earlier, is postponed, or cannot be served by replicas,
// and if a later run has released its version.
func runPromote(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	s, err := task.Settings[wire.PromoteSettings](a.Stage)
	if err != nil {
		return r, err
	}
	if err := awaitRestart(ctx, env, s); err != nil {
		return r, err
	}
	if s.Starter {
		return promoteStarter(ctx, env, a, s)
	}
	registered, err := findRegistered(ctx, env, s.Name, a.Stage.Inputs["manifest"])
	if err != nil {
		return r, err
	}
	version := registered.Version
	unserved, err := unservableReason(ctx, env, a.Stage.Inputs["manifest"])
	if err != nil {
		return r, err
	}
	if unserved != "" {
		return reportPromotion(env, s.Name, promoteResult{Version: version, Why: "it could not be served in production: " + unserved})
	}
	env.Progress(wire.Progress{Message: fmt.Sprintf("promoting version %d of %s", version, s.Name)})
	if s.Replaces != 0 {
		return promoteRetrained(ctx, env, s, version)
	}
	why := "the gates of job " + a.Stage.Job + " are passed"
	index, err := promoteVersion(ctx, env, s, version, a.Stage.Job, why)
	if err != nil {
		out, err := interpretRefusal(ctx, env, a, s, registered, err)
		if err != nil {
			return r, err
		}
		return reportPromotion(env, s.Name, out)
	}
	if s.Deploy != nil {
		if err := awaitServing(ctx, env, s.Name, version, index); err != nil {
			return r, err
		}
	}
	return reportPromotion(env, s.Name, promoteResult{Promoted: true, Version: version, Why: why})
}

// interpretRefusal returns the stage's result if a failed promotion is a normal outcome of a run, and otherwise the stage's error.
func interpretRefusal(
	ctx context.Context, env task.Env, a wire.Assignment, s wire.PromoteSettings, v wire.ModelVersion, failure error,
) (promoteResult, error) {
	refused, ok := errors.AsType[*wire.Error](failure)
	if !ok {
		return promoteResult{}, failure
	}
	out := promoteResult{Version: v.Version, Why: refused.Message}
	switch refused.Code {
	case wire.CodeRolledBack:
		return out, nil
	case wire.CodePostponed, wire.CodeOlderRun:
		if v.Stage == wire.Production { // the run has nothing new to release
			return promoteResult{Promoted: true, Version: v.Version, Why: "it is already in production"}, nil
		}
		out.Postponed = refused.Code == wire.CodePostponed
		out.OlderRun = refused.Code == wire.CodeOlderRun
		return out, nil
	case wire.CodeInvalid: // a retry would be rejected too
		return out, &dataplane.InputError{File: "stage " + a.Stage.Name, Text: refused.Message}
	case wire.CodeGate:
		if s.AfterErasure {
			return out, &GateError{refused.Message + "; a rollback to the starter also completes the erasure"}
		}
		only, err := isOnlyNoBetter(ctx, env, s.Gates, a.Stage.Inputs["evaluation"])
		if err != nil || only {
			return out, err
		}
		return out, &GateError{refused.Message}
	default:
		return out, failure
	}
}

// unservableReason returns why replicas cannot serve the model of a manifest, or "" if they can.
func unservableReason(ctx context.Context, env task.Env, manifest string) (string, error) {
	text, err := lake.Read(ctx, env.Blobs, manifest)
	if err != nil {
		return "", fmt.Errorf("manifest: %w", err)
	}
	var m wire.ModelManifest
	if err := json.Unmarshal(text, &m); err != nil {
		return "", fmt.Errorf("manifest %s: %w", manifest, err)
	}
	return m.Spec.Unserved(), nil
}

// reportPromotion logs and encodes the outcome of a promotion.
func reportPromotion(env task.Env, model string, out promoteResult) (r wire.TaskResult, err error) {
	env.Logger.Info("promotion", "model", model, "version", out.Version, "promoted", out.Promoted, "why", out.Why)
	r.Outputs = map[string]string{}
	if r.Result, err = json.Marshal(out); err != nil {
		return r, fmt.Errorf("encode result: %w", err)
	}
	return r, nil
}

// findRegistered returns the version with this manifest. A missing version is a retryable error, because
// the responding coordinator may lag behind the coordinator that registered it.
func findRegistered(ctx context.Context, env task.Env, model, manifest string) (wire.ModelVersion, error) {
	all, err := env.Registry.Versions(ctx, model)
	if err != nil {
		return wire.ModelVersion{}, fmt.Errorf("cannot list the versions of model %s: %w", model, err)
	}
	for _, v := range all {
		if v.Manifest == manifest {
			return v, nil
		}
	}
	return wire.ModelVersion{}, fmt.Errorf("model %s has no version with manifest %s yet", model, manifest)
}

// promoteVersion promotes the version immediately, or starts a deployment if the job file describes one. It returns the
// Raft index of the command. The coordinator replaces the job's settings if a user has made a later decision.
func promoteVersion(ctx context.Context, env task.Env, s wire.PromoteSettings, version int, job, why string) (index uint64, err error) {
	var out wire.Outcome
	if s.Deploy != nil {
		out, err = env.Registry.StartDeployment(ctx, s.Name,
			wire.DeployRequest{Version: version, Spec: *s.Deploy, Auto: true, Reason: why, Unattended: true, FromJob: job})
	} else {
		out, err = env.Registry.Promote(ctx,
			wire.Promote{Model: s.Name, Version: version, Stage: wire.Production, Reason: why, Unattended: true, FromJob: job})
	}
	if err == nil && out.Code != wire.OK {
		err = &wire.Error{Code: out.Code, Message: out.Error}
	}
	return out.Index, err //nolint:wrapcheck // the coordinator names model and version
}

// isOnlyNoBetter reports whether an evaluation leaves the starter in production, or fails only the gates that compare the
// candidate with production and with the starter.
func isOnlyNoBetter(ctx context.Context, env task.Env, g jobfile.GatesSpec, report string) (bool, error) {
	text, err := lake.Read(ctx, env.Blobs, report)
	if err != nil {
		return false, fmt.Errorf("read evaluation: %w", err)
	}
	var found struct {
		Evaluation wire.Evaluation `json:"evaluation"`
	}
	if err := json.Unmarshal(text, &found); err != nil {
		return false, fmt.Errorf("evaluation %s: %w", report, err)
	}
	results := wire.CheckGates(g, found.Evaluation)
	if found.Evaluation.KeepsStarter(results) {
		return true, nil
	}
	failed := slices.DeleteFunc(results, func(r wire.GateResult) bool { return r.Pass })
	isOther := func(r wire.GateResult) bool { return r.Name != "improvement" && r.Name != wire.GateStarter }
	return len(failed) > 0 && !slices.ContainsFunc(failed, isOther), nil
}
