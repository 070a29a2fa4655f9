package jobview

import (
	"fmt"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestWorkerUse_NamesOnlyTheKeyThatLimits(t *testing.T) {
	const (
		workers = "6 workers are idle because train.workers is 2; raise it to run stage s on more workers"
		eight   = "6 workers are idle because train.workers is 8; raise it to run stage s on more workers"
		sixteen = "6 workers are idle because train.workers is 16; raise it to run stage s on more workers"
		lag     = "6 workers are idle because tune.lag is 3; raise it to run more trials at once"
		single  = "1 worker is idle because tune.lag is 3; raise it to run more trials at once"
	)
	use := func(workers int) func(*workerUse) {
		return func(u *workerUse) {
			u.maxWorkers = workers
			u.running = workers
		}
	}
	withShards := func(count int) func(*workerUse) {
		return func(u *workerUse) { u.stage.Settings = fmt.Appendf(nil, `{"shards":%d}`, count) }
	}
	for name, c := range map[string]struct {
		kind   stagekind.Kind
		change func(*workerUse)
		want   string
	}{
		"training":                    {kind: stagekind.Train, want: workers},
		"test":                        {kind: stagekind.Test, want: workers},
		"evaluation":                  {kind: stagekind.Evaluate, want: workers},
		"validation":                  {kind: stagekind.Validate, want: workers},
		"extraction":                  {kind: stagekind.Extract, want: workers},
		"baseline":                    {kind: stagekind.Baseline},
		"undivided kind":              {kind: stagekind.Features},
		"a shard for each part":       {kind: stagekind.Shard, change: withShards(16), want: workers},
		"another number of shards":    {kind: stagekind.Shard, change: withShards(4)},
		"small dataset":               {kind: stagekind.Train, change: func(u *workerUse) { u.isLarge = false }},
		"no idle worker":              {kind: stagekind.Train, change: func(u *workerUse) { u.idle = 0 }},
		"below its maximum":           {kind: stagekind.Train, change: func(u *workerUse) { u.running = 1 }},
		"no faster with more":         {kind: stagekind.Train, change: func(u *workerUse) { u.stage.Limit = 2 }},
		"training on sixteen":         {kind: stagekind.Train, change: use(16), want: sixteen},
		"evaluation on eight":         {kind: stagekind.Evaluate, change: use(8), want: eight},
		"evaluation on sixteen":       {kind: stagekind.Evaluate, change: use(16)},
		"validation on eight":         {kind: stagekind.Validate, change: use(8), want: eight},
		"validation on sixteen":       {kind: stagekind.Validate, change: use(16)},
		"search":                      {kind: stagekind.Tune, want: lag},
		"search with one idle worker": {kind: stagekind.Tune, change: func(u *workerUse) { u.idle = 1 }, want: single},
		"search without idle workers": {kind: stagekind.Tune, change: func(u *workerUse) { u.idle = 0 }},
		"search at its last trial":    {kind: stagekind.Tune, change: func(u *workerUse) { u.hasFurtherTrials = false }},
		"search with a waiting trial": {kind: stagekind.Tune, change: func(u *workerUse) { u.hasWaitingTrial = true }},
	} {
		t.Run(name, func(t *testing.T) {
			u := workerUse{isLarge: true, maxWorkers: 2, running: 2}
			if c.kind == stagekind.Tune {
				u = workerUse{lag: 3, hasFurtherTrials: true}
			}
			u.stage = &wire.Stage{Name: "s", Kind: c.kind}
			u.idle = 6
			if c.change != nil {
				c.change(&u)
			}
			if got := u.note(); got != c.want {
				t.Errorf("note = %q, want %q", got, c.want)
			}
		})
	}
}
