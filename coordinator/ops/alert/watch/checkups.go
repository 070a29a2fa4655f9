package watch

import (
	"context"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

const (
	checkupInterval = 30 * time.Second
	checkupTimeout  = 2 * time.Second
)

// fetchHealthReports fetches a health report from every coordinator, at most once per checkupInterval. If a coordinator
// does not respond, its previous report is kept, because it may only be down or busy.
func (w *watcher) fetchHealthReports(ctx context.Context, now time.Time) {
	if now.Sub(w.asked) < checkupInterval {
		return
	}
	w.asked = now
	ctx, cancel := context.WithTimeout(ctx, checkupTimeout)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	members := w.Coordinators()
	latest := map[string]wire.Checkup{}
	w.offsets = map[string]time.Duration{}
	for _, one := range members {
		if last, known := w.checkups[one.ID]; known {
			latest[one.ID] = last
		}
	}
	for _, one := range members {
		if !one.Alive || one.HTTP == "" {
			continue
		}
		calls.Go(func() {
			reply, err := w.CheckUp(ctx, one.HTTP)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			latest[one.ID] = reply
			w.offsets[one.ID] = time.UnixMilli(reply.Time).Sub(w.Now())
		})
	}
	calls.Wait()
	w.checkups = latest
}
