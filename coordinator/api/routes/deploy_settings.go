package routes

import (
	"context"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// deploySettings returns the deploy settings that a submitted job file asks for, or nil.
func (a *api) deploySettings(ctx context.Context, spec jobfile.Spec, q wire.SubmitRequest) *wire.DeploySettings {
	if !spec.Deploys() {
		return nil
	}
	c := &wire.DeploySettings{Model: spec.Register.Model, Spec: spec.Deploy}
	switch {
	case q.DeployAtPromotion || slices.ContainsFunc(overriddenKeys(q), isDeployKey):
		c.AtPromotion = true
	case q.KeepDeployment || q.Overrides != "":
		return nil
	default:
		c.Start = a.productionStart(ctx, c.Model, c.Spec)
	}
	return c
}

func overriddenKeys(q wire.SubmitRequest) []string {
	return strings.FieldsFunc(q.Overrides, func(r rune) bool { return r == ',' })
}

func isDeployKey(key string) bool { return key == "deploy" || strings.HasPrefix(key, "deploy.") }

// productionStart returns the command that deploys a model's production version. It returns nil if that version cannot be
// deployed, because the submitted job may be meant to replace it.
func (a *api) productionStart(ctx context.Context, model string, spec jobfile.DeploySpec) *wire.StartDeployment {
	v := a.State.Read()
	m, ok := v.Model(nil, model)
	if !ok || m.Production == 0 {
		return nil
	}
	version, public, err := findDeployable(v, model, m.Production)
	if err != nil || service.CheckServable(ctx, a.Blobs, version, "deployed") != nil {
		return nil
	}
	job, stages, err := expand.Serve(version, public, spec, a.newJobID(wire.ServeName(model, version.Version)))
	if err != nil {
		return nil
	}
	return &wire.StartDeployment{Model: model, Version: version.Version, Spec: spec, Auto: true, Job: job, Stages: stages}
}

// scheduledSettings returns the current deploy settings of the schedule that started a job. A user may have edited them during
// the model's first run, when there was no deployment to store them in.
func scheduledSettings(v *state.View, job, model string) (jobfile.DeploySpec, bool) {
	j, ok := v.Job(nil, job)
	if !ok {
		return jobfile.DeploySpec{}, false
	}
	s, ok := v.Schedule(nil, j.Schedule)
	if !ok {
		return jobfile.DeploySpec{}, false
	}
	spec, ok := parseIfRegisters(s.Spec, model)
	return spec.Deploy, ok && spec.Deploys()
}

// parseIfRegisters parses a stored job file, and reports whether it registers versions of a model.
func parseIfRegisters(text, model string) (jobfile.Spec, bool) {
	spec, _, err := expand.ParseStored(&wire.Job{Spec: text})
	return spec, err == nil && spec.Register.Model == model
}
