package stage

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/worker/task"
)

// promoteStarter puts the starter version into production, unless it is there already or a trained version has replaced
// it. It leaves an existing deployment of the starter alone, which a user may have scaled or stopped, or which may be rolling out a
// trained version.
func promoteStarter(ctx context.Context, env task.Env, a wire.Assignment, s wire.PromoteSettings) (r wire.TaskResult, err error) {
	manifest := a.Stage.Inputs["manifest"]
	if manifest == "" {
		return r, nil
	}
	version, err := findRegistered(ctx, env, s.Name, manifest)
	if err != nil {
		return r, err
	}
	inPlace, err := isInPlace(ctx, env, s, version)
	if err != nil {
		return r, err
	}
	if !inPlace {
		err = installStarter(ctx, env, s, version.Version, a.Stage.Job)
	}
	if refused, ok := errors.AsType[*wire.Error](err); ok {
		if refused.Code == wire.CodeGate || refused.Code == wire.CodeRolledBack {
			env.Logger.Info("the starter is not promoted", "model", s.Name, "why", refused.Message)
			return r, nil
		}
		if refused.Code == wire.CodePostponed || refused.Code == wire.CodeOlderRun {
			r.Result, err = task.EncodeResult("warnings", []string{"the new starter is not promoted: " + refused.Message})
			return r, err
		}
		if refused.Code == wire.CodeInvalid { // a retry would be rejected too
			return r, &dataplane.InputError{File: "stage " + a.Stage.Name, Text: refused.Message}
		}
	}
	if err != nil {
		return r, err
	}
	r.Result, err = task.EncodeResult("starter", wire.StarterStatus{Model: s.Name, Version: version.Version, Promoted: !inPlace})
	return r, err
}

// isInPlace reports whether a version is in production and, if the job file deploys the model, has been deployed.
func isInPlace(ctx context.Context, env task.Env, s wire.PromoteSettings, v wire.ModelVersion) (bool, error) {
	if v.Stage != wire.Production || s.Deploy == nil {
		return v.Stage == wire.Production, nil
	}
	d, _, err := env.Registry.Deployment(ctx, s.Name, 0)
	if refused, ok := errors.AsType[*wire.Error](err); ok && refused.Code == wire.CodeNotFound {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("cannot read the deployment of model %s: %w", s.Name, err)
	}
	return d.Status != wire.Ended || d.Stopped, nil
}

// installStarter promotes a version. If the job file deploys the model, it waits until the version is serving.
func installStarter(ctx context.Context, env task.Env, s wire.PromoteSettings, version int, job string) error {
	env.Progress(wire.Progress{Message: fmt.Sprintf("promoting version %d of %s", version, s.Name)})
	index, err := promoteVersion(ctx, env, s, version, job, "job "+job+" asks for the starter model")
	if err != nil || s.Deploy == nil {
		return err
	}
	return awaitServing(ctx, env, s.Name, version, index)
}
