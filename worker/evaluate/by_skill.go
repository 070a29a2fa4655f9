package evaluate

import (
	"context"
	"fmt"
	"slices"

	"cohort/dkt"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/train"
)

// itemHider is an engine whose questions can be on a skill alone.
type itemHider interface{ HideItems(hide bool) }

// measureBySkill measures a model where it is told the skills of the questions and not their items: that
// is what replicas say of each skill. It returns nil for a model that does not read items, and for answers without items.
func measureBySkill(ctx context.Context, e train.Engine, p *kernels.Params, test *sequence.Set) (*metric.Binary, error) {
	h, ok := e.(itemHider)
	hasItems := func(q kernels.Sequence) bool {
		return slices.ContainsFunc(q.Items, func(n int32) bool { return n != 0 })
	}
	if !ok || !slices.ContainsFunc(test.Seqs, hasItems) {
		return nil, nil
	}
	h.HideItems(true)
	defer h.HideItems(false)
	m, err := dkt.Measure(ctx, e, p, test, dkt.Member{Size: 1}, dkt.Alone{})
	if err != nil {
		return nil, fmt.Errorf("test by skill: %w", err)
	}
	return &m, nil
}
