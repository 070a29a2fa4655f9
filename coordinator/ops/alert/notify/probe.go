package notify

import (
	"cmp"
	"context"
	"sync"
	"time"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// SendTest sends a test message to each receiver, once and outside its queue.
func SendTest(ctx context.Context, receivers []Named, text string) []wire.ReceiverTest {
	now := time.Now().UnixMilli()
	message := wire.Alert{ID: "test", Rule: "test", Status: wire.AlertEvent, Text: text, Count: 1, Since: now}
	results := make([]wire.ReceiverTest, len(receivers))
	var calls sync.WaitGroup
	for k, r := range receivers {
		calls.Go(func() {
			call, cancel := context.WithTimeout(ctx, cmp.Or(r.Timeout, DefaultTimeout))
			defer cancel()
			results[k].Receiver = r.Name
			err := r.Send(call, alert.Notice{Receiver: r.Name, Recipients: r.Recipients, Kind: alert.Happened, Alert: message, At: now})
			if err != nil {
				results[k].Error = value.OneLine(sanitizeText(err.Error()))
			}
		})
	}
	calls.Wait()
	return results
}
