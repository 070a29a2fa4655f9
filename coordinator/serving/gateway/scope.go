package gateway

import (
	"context"
	"slices"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

// invalidModel is stored with an attempt in place of a name that no model can have.
const invalidModel = "(invalid name)"

// historyOf returns the attempts of a student that a model sees. An empty name means the default model.
func (g *Gateway) historyOf(ctx context.Context, name, student string) (*attempts.Recorded, error) {
	return g.Attempts.HistoryOf(ctx, g.scopeFor(ctx, name, student), student)
}

// scopeFor returns the scope of the version that a student is routed to. An empty name means the default model. A model
// that is not serving has a scope too, because attempts are accepted at any time.
func (g *Gateway) scopeFor(ctx context.Context, name, student string) *attempts.Scope {
	if m, err := g.find(name); err == nil {
		if versions := m.orderVersions(shareOf(student)); len(versions) > 0 {
			return g.scopeOf(ctx, m.name, versions[0])
		}
		name = m.name
	}
	if _, err := checkName("model", name, maxName); name != "" && err != nil {
		name = invalidModel
	}
	return g.scopeOf(ctx, name, g.expectedVersion(name))
}

// expectedVersion returns the version that is most likely to serve a model that has no traffic, or 0 if there is none.
func (g *Gateway) expectedVersion(name string) int {
	v := g.State.Read()
	m, ok := v.Model(nil, name)
	if !ok {
		return 0
	}
	if d, ok := v.Deployment(nil, name); ok && d.Status != wire.Ended && d.Next != 0 {
		return d.Next
	}
	if m.Production != 0 {
		return m.Production
	}
	for _, version := range slices.Backward(v.Versions(nil, name)) {
		if version.External == nil {
			return version.Version
		}
	}
	return 0
}

// scopeOf returns the scope of a version. An unreadable manifest does not fail a student's request: the course is still
// known, and only the filter by skill is missing.
func (g *Gateway) scopeOf(ctx context.Context, model string, version int) *attempts.Scope {
	scope, err := g.Attempts.ScopeOf(ctx, model, version)
	if err != nil {
		g.Logger.Debug("attempts are not filtered by skill", "error", err)
	}
	return scope
}
