package train

import (
	"context"
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/worker/task"
)

// Pauses of an epochReporter: between two reports, and after the coordinator has rejected a report.
const (
	epochReportPause    = time.Second
	rejectedReportPause = 10 * time.Second
)

// lastReportTimeout limits how long a finished training run waits for its last report to be sent.
const lastReportTimeout = 10 * time.Second

// epochReporter sends per-epoch metrics and the steps of rounds to the coordinator in the background, so that training never
// waits for the coordinator. Short epochs are batched into one report.
type epochReporter struct {
	env    task.Env
	flush  chan struct{} // closed by finish to send the remaining epochs
	wake   chan struct{} // ends a pause early
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu     sync.Mutex
	epochs []wire.EpochMetrics // all epochs so far; the slice is replaced, never modified
	steps  *wire.RoundSteps    // the newest steps; replaced, never modified
}

// startEpochReporter starts a reporter. The caller must call finish.
func startEpochReporter(ctx context.Context, env task.Env) *epochReporter {
	ctx, cancel := context.WithCancel(ctx)
	r := &epochReporter{env: env, flush: make(chan struct{}), wake: make(chan struct{}, 1), cancel: cancel}
	r.wg.Go(func() { r.run(ctx) })
	return r
}

// report replaces the list of epochs. Unsent epochs go out with the next report.
func (r *epochReporter) report(epochs []wire.EpochMetrics) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.epochs = epochs
}

// reportSteps replaces the steps that go out with the next report.
func (r *epochReporter) reportSteps(steps *wire.RoundSteps) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.steps = steps
}

// sendNow makes the reporter send its next report without a pause. It does not wait.
func (r *epochReporter) sendNow() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

func (r *epochReporter) latest() ([]wire.EpochMetrics, *wire.RoundSteps) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.epochs, r.steps
}

// run sends new epochs and steps until finish is called or ctx ends. After a rejection it resends all epochs.
func (r *epochReporter) run(ctx context.Context) {
	sent := 0
	var sentSteps *wire.RoundSteps
	pause := epochReportPause
	for {
		isLastReport := r.sleep(ctx, pause)
		pause = epochReportPause
		if epochs, steps := r.latest(); len(epochs) != sent || steps != sentSteps {
			err := r.env.Epochs(ctx, epochs[sent:], steps)
			sent = len(epochs)
			sentSteps = steps
			if err != nil {
				r.env.Logger.Debug("metrics of epochs not stored yet", "error", err)
				sent = 0
				sentSteps = nil
				pause = rejectedReportPause
			}
		}
		if isLastReport {
			return
		}
	}
}

// sleep waits for d or for a call of sendNow, and returns false. If finish is called or ctx ends, it returns true immediately.
func (r *epochReporter) sleep(ctx context.Context, d time.Duration) (ended bool) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return false
	case <-r.wake:
		return false
	case <-r.flush:
	case <-ctx.Done():
	}
	return true
}

// finish sends the remaining epochs and stops the reporter. It gives up after lastReportTimeout.
func (r *epochReporter) finish() {
	close(r.flush)
	t := time.AfterFunc(lastReportTimeout, r.cancel)
	defer t.Stop()
	r.wg.Wait()
	r.cancel()
}

// epochMetrics converts a training history to per-epoch metrics. seconds maps epoch numbers to durations. An epoch that
// this task did not train from start to end is missing from seconds, and gets the duration 0.
func epochMetrics(history []dkt.EpochReport, seconds map[int]float64) []wire.EpochMetrics {
	metrics := make([]wire.EpochMetrics, len(history))
	bestAUC := 0.0
	for k, e := range history {
		metrics[k] = wire.EpochMetrics{
			Epoch:         e.Epoch,
			Loss:          e.Loss,
			Rate:          e.Rate,
			Seconds:       seconds[e.Epoch],
			ValidLoss:     e.Valid.LogLoss,
			ValidAUC:      e.Valid.AUC,
			ValidAccuracy: e.Valid.Accuracy,
			Rejected:      !e.Best && e.Valid.AUC > bestAUC, // the epoch has a higher AUC, but did not become the best
		}
		if e.Best {
			bestAUC = e.Valid.AUC
		}
	}
	return metrics
}
