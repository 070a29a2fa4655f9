package leader

import (
	"context"
	"time"

	"cohort/coordinator/scheduler/periodic"
	"cohort/dataplane/support/sleep"
)

// rewindInterval is the pause between two checks in rewindSchedules.
const rewindInterval = 30 * time.Second

// rewindSchedules periodically resets schedules whose next run is too far in the future because a leader's clock was
// ahead. It returns when ctx ends.
func (l *loop) rewindSchedules(ctx context.Context) {
	for sleep.For(ctx, rewindInterval) {
		// Check with the local clock first, because TrueTime queries the other coordinators.
		if len(periodic.Rewinds(l.State.Read(), l.Now().UnixMilli())) == 0 {
			continue
		}
		now, err := l.TrueTime(ctx) // this leader's own clock may be wrong
		if err != nil {
			continue
		}
		decisions := periodic.Rewinds(l.State.Read(), now.Latest.UnixMilli())
		l.proposeAll(ctx, decisions)
	}
}
