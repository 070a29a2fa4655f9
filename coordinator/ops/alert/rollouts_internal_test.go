package alert

import (
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

type viewWithRetraining struct{ View }

func (viewWithRetraining) JobsNamed(*state.Watch, string, int) []*wire.Job {
	return []*wire.Job{{Submitted: 10, Ended: 20}}
}

func TestAdviseOnRollout_DoesNotRollBackAnErasure(t *testing.T) {
	t.Parallel()
	for started, want := range map[int64]bool{5: true, 15: false, 25: true} {
		advice := adviseOnRollout(viewWithRetraining{}, &wire.Deployment{Model: "m", Started: started})
		if got := strings.Contains(advice, "rollback"); got != want {
			t.Errorf("rollout started at %d: %q suggests a rollback = %t, want %t", started, advice, got, want)
		}
	}
}
