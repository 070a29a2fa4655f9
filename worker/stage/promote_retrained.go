package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/worker/task"
)

// promoteRetrained puts a retrained version in the place of the version s.Replaces, which was trained on erased students.
// It changes nothing else, so it reads how the model is served now: a user may have scaled, stopped or replaced the model
// during the retraining. If the model changes again after that read, the coordinator refuses, and the task is retried.
func promoteRetrained(ctx context.Context, env task.Env, s wire.PromoteSettings, version int) (r wire.TaskResult, err error) {
	m, err := readServedModel(ctx, env, s.Name)
	if err != nil {
		return r, err
	}
	if why := m.reasonToPostpone(s.Replaces, version); why != "" {
		return reportPromotion(env, s.Name, promoteResult{Version: version, Why: why, Postponed: true})
	}

	why := fmt.Sprintf("it is version %d, retrained without the erased students", s.Replaces)
	err = m.install(ctx, env, version, why)
	if refused, ok := errors.AsType[*wire.Error](err); ok && refused.Code == wire.CodeGate {
		if s.AfterErasure {
			return r, &GateError{"the starter takes over, unless that would shorten histories: " + refused.Message}
		}
		return r, &GateError{refused.Message}
	}
	if err != nil {
		return r, err
	}
	return reportPromotion(env, s.Name, promoteResult{Promoted: true, Version: version, Why: why})
}

// servedModel holds a model's versions and its deployment.
type servedModel struct {
	name       string
	versions   []wire.ModelVersion
	deployment wire.Deployment // zero if the model was never deployed
}

func readServedModel(ctx context.Context, env task.Env, name string) (*servedModel, error) {
	d, _, err := env.Registry.Deployment(ctx, name, 0)
	refused, ok := errors.AsType[*wire.Error](err)
	isUndeployed := ok && refused.Code == wire.CodeNotFound
	if err != nil && !isUndeployed {
		return nil, fmt.Errorf("cannot read the deployment of model %s: %w", name, err)
	}
	versions, err := env.Registry.Versions(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("cannot list the versions of model %s: %w", name, err)
	}
	return &servedModel{name: name, versions: versions, deployment: d.Deployment}, nil
}

// version returns a version, or the zero value if it does not exist.
func (m *servedModel) version(n int) wire.ModelVersion {
	k := slices.IndexFunc(m.versions, func(v wire.ModelVersion) bool { return v.Version == n })
	if k < 0 {
		return wire.ModelVersion{}
	}
	return m.versions[k]
}

// reasonToPostpone returns why a retrained version must not replace the old version now, or "". An earlier attempt of the
// task may already have promoted the retrained version, or started its rollout.
func (m *servedModel) reasonToPostpone(old, retrained int) string {
	if m.version(old).Stage != wire.Production && m.version(retrained).Stage != wire.Production {
		return fmt.Sprintf("version %d, which it was to replace, is no longer in production", old)
	}
	if next := m.deployment.Next; next != 0 && next != retrained {
		return fmt.Sprintf("version %d is being rolled out", next)
	}
	return ""
}

// install deploys a retrained version if the serving version was trained on erased students. Otherwise it only promotes it.
//
// The requests are not marked as unattended, because the erasure must finish even if a version with equal weights was
// once rolled back.
func (m *servedModel) install(ctx context.Context, env task.Env, version int, why string) error {
	d := m.deployment
	if m.version(d.Base()).Remaining == nil {
		out, err := env.Registry.Promote(ctx, wire.Promote{Model: m.name, Version: version, Stage: wire.Production, Reason: why})
		return cmp.Or(err, out.Err())
	}
	request := wire.DeployRequest{Version: version, Spec: d.Spec, Auto: true, Reason: why, CheckIndex: d.ModifyIndex}
	out, err := env.Registry.StartDeployment(ctx, m.name, request)
	if err := cmp.Or(err, out.Err()); err != nil {
		return err
	}
	return awaitServing(ctx, env, m.name, version, out.Index)
}
