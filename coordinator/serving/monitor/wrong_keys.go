package monitor

import (
	"context"
	"sync"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// wrongKeyCache holds the last result of WrongKeys. The alert rules need it every second, and finding a version's report
// decodes the finished job that trained the version.
type wrongKeyCache struct {
	mu      sync.Mutex // guards byModel
	byModel map[string]wrongKeys
}

// wrongKeys lists a model's items that probably have a wrong answer key.
type wrongKeys struct {
	items []string

	// The list is current while state.Store.Changed returns the same channel, and the live counts have the same hash.
	changed    <-chan struct{}
	liveCounts string
}

// WrongKeys returns the items that probably have a wrong answer key, for each model with traffic. While the report of a new
// version is not available, the model keeps its previous result, so that an alert does not end and fire again.
func (s *Service) WrongKeys(ctx context.Context) map[string][]string {
	s.wrongKeys.mu.Lock()
	defer s.wrongKeys.mu.Unlock()
	changed := s.State.Changed() // get the channel before reading the state, so that no change is missed
	v := s.State.Read()
	current := map[string]wrongKeys{}
	found := map[string][]string{}
	for _, d := range v.Deployments(nil) {
		served, err := servedVersion(v, d.Model)
		if err != nil {
			continue
		}
		keys := s.wrongKeys.byModel[d.Model]
		liveCounts := s.countsForAlert(v, served)
		if keys.changed != changed || keys.liveCounts != liveCounts {
			if items, err := s.findWrongKeys(ctx, v, served, liveCounts); err == nil {
				keys = wrongKeys{items: items, changed: changed, liveCounts: liveCounts}
			}
		}
		current[d.Model] = keys
		if len(keys.items) > 0 {
			found[d.Model] = keys.items
		}
	}
	s.wrongKeys.byModel = current
	return found
}

// findWrongKeys returns the items for which a version's report has an unresolved finding of a wrong key. It returns
// none for the starter, because the alert's threshold assumes abilities that allow for the easiness of the items.
func (s *Service) findWrongKeys(ctx context.Context, v *state.View, m wire.ServedModel, liveHash string) (items []string, err error) {
	if isStarter(v, m.Name, m.Version) {
		return nil, nil
	}
	report, err := s.resolvedReportOf(ctx, v, m, liveHash)
	for _, f := range report.findings {
		if f.Finding == wire.ItemWrongKey {
			items = append(items, f.Item)
		}
	}
	return items, err
}
