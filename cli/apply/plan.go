package apply

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"cohort/cli/fields"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// The values of Change.Action.
const (
	Create = "create"
	Update = "change"
	Delete = "delete"
	Keep   = "unchanged"
	Wait   = "waits" // the change is not possible yet; Change.Why gives the reason
)

// Change is the planned action for one resource.
type Change struct {
	What   string `json:"what"` // schedule, deployment or alerts
	Name   string `json:"name"`
	File   string `json:"file,omitempty"` // empty if no file declares the resource any more
	Action string `json:"action"`
	Why    string `json:"why,omitempty"`
	// Warning is the cluster's warning about the file, or empty.
	Warning string `json:"-"`
	// Fields lists the settings that differ. A is the current value, and B is the desired value.
	Fields []fields.Difference `json:"fields,omitempty"`
	do     func(context.Context) error
}

// Do applies the change. It does nothing if the action is Keep or Wait.
func (c *Change) Do(ctx context.Context) error {
	if c.do == nil {
		return nil
	}
	if err := c.do(ctx); err != nil {
		return fmt.Errorf("%s %s: %w", c.What, c.Name, err)
	}
	return nil
}

// Planner compares the desired state in a Directory with a cluster.
type Planner struct {
	API *client.Client
	// Resolve replaces a job's file paths, which are relative to dir, with their hashes. If upload is set, it also
	// uploads the files.
	Resolve func(ctx context.Context, spec *jobfile.Spec, dir string, upload bool) error
	Prune   bool // delete the schedules that no file declares
}

// Plan returns the changes in the order in which to apply them, including entries for unchanged resources. It does not
// modify the cluster.
func (p *Planner) Plan(ctx context.Context, f *Directory) (all []Change, err error) {
	for _, plan := range []func(context.Context, *Directory) ([]Change, error){p.planAlerts, p.planSchedules, p.planDeployments} {
		changes, err := plan(ctx, f)
		if err != nil {
			return nil, err
		}
		all = append(all, changes...)
	}
	return all, nil
}

func (p *Planner) planAlerts(ctx context.Context, f *Directory) ([]Change, error) {
	if f.alerts == nil {
		return nil, nil
	}
	current, err := p.API.AlertSettings(ctx)
	if err != nil {
		return nil, err //nolint:wrapcheck // the error already names the coordinator
	}
	c := Change{What: "alerts", Name: "settings", File: f.alerts.path}
	switch current.Text {
	case f.alerts.text:
		c.Action = Keep
		return []Change{c}, nil
	case "":
		c.Action = Create
	default:
		c.Action = Update
		c.Fields = fields.Compare(fields.OfYAML(current.Text), fields.OfYAML(f.alerts.text))
	}
	c.do = func(ctx context.Context) error {
		_, err := p.API.PutAlertSettings(ctx, wire.PutAlertSettings{Text: f.alerts.text, CheckIndex: current.ModifyIndex})
		return err //nolint:wrapcheck // Do adds the context
	}
	return []Change{c}, nil
}

func (p *Planner) planSchedules(ctx context.Context, f *Directory) ([]Change, error) {
	all, err := p.API.Schedules(ctx)
	if err != nil {
		return nil, err //nolint:wrapcheck // the error already names the coordinator
	}
	stored := map[string]wire.ScheduleView{}
	for _, s := range all {
		stored[s.Name] = s
	}
	var changes []Change
	for _, s := range f.schedules {
		keepDeployment := f.hasDeployment(s.spec.Register.Model)
		c, err := p.planSchedule(ctx, s, stored, keepDeployment)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.path, err)
		}
		changes = append(changes, c)
		if c.Action == Keep || keepDeployment {
			continue
		}
		effects, err := DeploymentChanges(ctx, p.API, s.spec)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.path, err)
		}
		if len(effects) > 0 { // storing the schedule makes this change
			changes = append(changes, Change{What: "deployment", Name: s.spec.Register.Model, File: s.path, Action: Update, Fields: effects})
		}
	}
	kept := f.names()
	for _, s := range all {
		if !p.Prune || slices.Contains(kept, s.Name) {
			continue
		}
		changes = append(changes, Change{What: "schedule", Name: s.Name, Action: Delete, do: func(ctx context.Context) error {
			_, err := p.API.DeleteSchedule(ctx, s.Name, wire.CheckRequest{CheckIndex: s.ModifyIndex})
			return err //nolint:wrapcheck // Do adds the context
		}})
	}
	return changes, nil
}

func (p *Planner) planSchedule(ctx context.Context, s scheduleFile, stored map[string]wire.ScheduleView, keepDeployment bool) (c Change, err error) {
	c = Change{What: "schedule", Name: s.spec.Name, File: s.path, Action: Create}
	spec := withOwnInputs(s.spec) // Resolve replaces the paths, which the upload still needs
	dir := filepath.Dir(s.path)
	if err := p.Resolve(ctx, &spec, dir, false); err != nil {
		return c, err
	}
	text, err := spec.Text()
	if err != nil {
		return c, err //nolint:wrapcheck // the error already says what cannot be encoded
	}
	had, there := stored[s.spec.Name]
	switch {
	case there && had.Spec == text:
		c.Action = Keep
		return c, nil
	case there:
		c.Action = Update
		c.Fields = fields.Compare(fields.OfYAML(had.Spec), fields.OfYAML(text))
	}
	plan, err := p.API.Plan(ctx, text) // let the coordinators validate the file too, because they may run a different release
	if err != nil {
		return c, err //nolint:wrapcheck // the error already describes the problem
	}
	if plan.Warning != "" {
		c.Warning = s.path + ": " + plan.Warning
	}
	c.do = func(ctx context.Context) error {
		if err := p.Resolve(ctx, &s.spec, dir, true); err != nil {
			return err
		}
		q := wire.ScheduleRequest{Spec: text, CheckIndex: had.ModifyIndex, KeepDeployment: keepDeployment, Release: true}
		_, err := p.API.PutSchedule(ctx, q)
		return err //nolint:wrapcheck // Do adds the context
	}
	return c, nil
}

// withOwnInputs returns a copy of a job whose commands' inputs can be changed without changing the original.
func withOwnInputs(spec jobfile.Spec) jobfile.Spec {
	spec.Stages = slices.Clone(spec.Stages)
	for k := range spec.Stages {
		spec.Stages[k].Exec.Inputs = slices.Clone(spec.Stages[k].Exec.Inputs)
	}
	return spec
}

func (p *Planner) planDeployments(ctx context.Context, f *Directory) (changes []Change, err error) {
	for _, d := range f.deployments {
		c, err := p.planDeployment(ctx, d)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d.path, err)
		}
		changes = append(changes, c)
	}
	return changes, nil
}

func (p *Planner) planDeployment(ctx context.Context, f deploymentFile) (c Change, err error) {
	model := f.Deployment.Model
	c = Change{What: "deployment", Name: model, File: f.path, Action: Create}
	v, err := p.API.Version(ctx, model, f.Deployment.Version)
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code == wire.CodeNotFound {
		c.Action = Wait
		c.Why = fmt.Sprintf("model %s has no version %s yet", model, f.Deployment.Version)
		return c, nil
	}
	if err != nil {
		return c, err //nolint:wrapcheck // the error already names the coordinator
	}
	current, _, err := p.API.Deployment(ctx, model, 0, 0)
	if reply, ok := errors.AsType[*wire.Error](err); err != nil && (!ok || reply.Code != wire.CodeNotFound) {
		return c, err //nolint:wrapcheck // the error already names the coordinator
	}
	if err == nil && current.Status != wire.Ended {
		served := current.Next
		if served == 0 {
			served = busiestVersion(current.Routes)
		}
		before, after := fields.Of(current.Spec), fields.Of(f.Deploy)
		before["version"] = fmt.Sprint(served)
		after["version"] = fmt.Sprint(v.Version)
		c.Action = Update
		c.Fields = fields.Compare(before, after)
		if len(c.Fields) == 0 {
			c.Action = Keep
			return c, nil
		}
	}
	m, _, err := p.API.Model(ctx, model, 0, 0)
	if err != nil {
		return c, err //nolint:wrapcheck // the error already names the coordinator
	}
	refused := m.RefuseRolledBack(&v.ModelVersion)
	if refused == nil && f.Deployment.Version == wire.Latest {
		refused = v.RefuseUnnamed()
	}
	if refused != nil {
		c.Action = Wait
		c.Fields = nil
		c.Why = refused.Message
		return c, nil //nolint:nilerr // waiting is a part of the plan, not a failure
	}
	c.do = func(ctx context.Context) error {
		_, err := p.API.StartDeployment(ctx, model, wire.DeployRequest{
			Version: v.Version, Spec: f.Deploy, Auto: true, CheckIndex: current.ModifyIndex, Unattended: true,
		})
		return err //nolint:wrapcheck // Do adds the context
	}
	return c, nil
}

func busiestVersion(routes []wire.Route) (version int) {
	maxPercent := 0
	for _, r := range routes {
		if r.Percent > maxPercent {
			version = r.Version
			maxPercent = r.Percent
		}
	}
	return version
}
