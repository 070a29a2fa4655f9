package score

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
	"cohort/worker/serve"
	"cohort/worker/task"
)

// A task polls this often, and at most this many times, for the starter to learn from the sealed attempts.
const (
	pollEvery = 250 * time.Millisecond
	maxPolls  = 40
)

// loadDifficulties gives a starter's scorer the difficulties that its replicas use. A trained version needs none, because its
// live statistics correct only predictions for specific items.
func loadDifficulties(ctx context.Context, env task.Env, scorer *serve.Scorer, version int) error {
	if !scorer.Manifest.Spec.Describe().Untrained {
		return nil
	}
	blob, err := awaitStatistics(ctx, env.Registry, scorer.Manifest.Model, version)
	if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Code == wire.CodeNotFound {
		return nil // the model was never deployed
	}
	if err != nil {
		return fmt.Errorf("find the starter's difficulties: %w", err)
	}
	return scorer.LoadStatistics(ctx, env.Blobs, blob)
}

// awaitStatistics returns the hash of a starter's live statistics, or "" if it has none. It waits briefly for them to include
// the attempts that are already sealed, because a job that reads the attempt log has just sealed it.
func awaitStatistics(ctx context.Context, registry task.Registry, model string, version int) (blob string, err error) {
	var wanted uint64
	for polls := 1; ; polls++ {
		d, _, err := registry.Deployment(ctx, model, 0)
		k := slices.IndexFunc(d.Starters, func(s wire.StarterStatistics) bool { return s.Version == version })
		if err != nil || k < 0 {
			return "", err
		}
		statistics := d.Starters[k]
		wanted = cmp.Or(wanted, statistics.Sealed)
		if statistics.Position >= wanted || d.Share(version) == 0 || polls == maxPolls {
			return statistics.Blob, nil
		}
		if !sleep.For(ctx, pollEvery) {
			return "", ctx.Err()
		}
	}
}
