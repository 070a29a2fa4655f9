package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// Release is the state of a model's registry and traffic at one time. The zero value means that the state is unknown.
type Release struct {
	model      wire.Model
	deployment wire.Deployment
}

// ReadRelease returns a model's current state. It serves only a message, so a failure must not fail the command.
func ReadRelease(ctx context.Context, api *client.Client, model string) Release {
	m, _, err := api.Model(ctx, model, 0, 0)
	if err != nil {
		return Release{}
	}
	d, _, err := api.Deployment(ctx, model, 0, 0)
	if refused, ok := errors.AsType[*wire.Error](err); err != nil && (!ok || refused.Code != wire.CodeNotFound) {
		return Release{}
	}
	return Release{model: m.Model, deployment: d.Deployment}
}

// ReportRelease prints a model's traffic and production version on standard error, and says what has changed since before.
func ReportRelease(ctx context.Context, p *session.Session, api *client.Client, before Release) {
	if before.model.Name == "" {
		return
	}
	if now := ReadRelease(ctx, api, before.model.Name); now.model.Name != "" {
		p.Inform("%s", now.describeSince(before))
	}
}

func (r Release) describeSince(before Release) string {
	d := r.deployment
	traffic := "none"
	if len(d.Routes) > 0 {
		traffic = TrafficOf(d.Routes)
	}
	if slices.Equal(d.Routes, before.deployment.Routes) {
		traffic += " (unchanged)"
	}
	production := "none"
	if r.model.Production != 0 {
		production = fmt.Sprintf("@%d", r.model.Production)
	}
	if r.model.Production == before.model.Production {
		production += " (unchanged)"
	}

	parts := []string{"traffic: " + traffic, "production: " + production}
	if d.Next != 0 {
		parts = append(parts, fmt.Sprintf("@%d is being rolled out", d.Next))
	}
	for _, mark := range r.model.Rollbacks {
		switch {
		case before.model.IsRolledBack(mark.Version):
		case mark.Fingerprint != "":
			parts = append(parts, fmt.Sprintf("@%d is rolled back, and its schedule releases nothing until you edit its settings", mark.Version))
		default:
			parts = append(parts, fmt.Sprintf("@%d is rolled back", mark.Version))
		}
	}
	return strings.Join(parts, "; ")
}
