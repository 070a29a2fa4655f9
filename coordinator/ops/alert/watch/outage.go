package watch

import (
	"context"
	"sync/atomic"
	"time"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

// OutageConfig holds what a coordinator needs to report that it has no leader.
type OutageConfig struct {
	Find     func(context.Context) *alert.Outage // returns nil if there is nothing to report
	CaughtUp func() bool                         // reports whether the state has caught up since the start
	Reported *atomic.Bool                        // receives the value of wire.Checkup.ReportsOutage
	Path     string                              // of OutageFile; if empty, nothing is saved
	Keys     *atrest.Keyring
}

// outageWatcher notifies the receivers of a lost quorum. It runs on every coordinator, and never waits for Raft.
type outageWatcher struct {
	Config
	incidents alert.OutageIncidents
	stored    wire.AlertSettings
	silences  []*wire.Silence
	hadLeader bool // at any time on this data directory; a cluster's first start is not an outage

	saved      []byte // content of OutageFile
	saveFailed bool
}

// watchOutages runs an outageWatcher until ctx ends.
func (c *Config) watchOutages(ctx context.Context) {
	w := &outageWatcher{Config: *c}
	w.loadFile()
	c.Settings(ctx, func(ctx context.Context, file Settings) {
		for ctx.Err() == nil {
			w.runWithSettings(ctx, c.effective(file, w.stored))
		}
	})
}

// runWithSettings returns when ctx ends or the stored settings change.
func (w *outageWatcher) runWithSettings(ctx context.Context, settings Settings) {
	ctx, cancel := context.WithCancel(ctx)
	settings.Rules = alert.OutageRules(settings.Rules)
	notifier := notify.Start(ctx, settings.Receivers, w.Log)
	defer func() {
		cancel()
		notifier.Wait()
		w.recordDeliveries(notifier)
		w.copyState()
		w.saveFile()
	}()
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for text := w.stored.Text; text == w.stored.Text; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if w.hadLeader {
			w.checkOutage(ctx, settings, notifier)
		}
		w.copyState()
		w.saveFile()
	}
}

// copyState copies the stored settings and the active silences, unless the state may be older than OutageFile.
func (w *outageWatcher) copyState() {
	if !w.Outages.CaughtUp() {
		return
	}
	v := w.State.Read()
	w.hadLeader = true
	w.stored = v.AlertSettings()
	w.silences = nil
	now := time.Now().UnixMilli()
	for _, s := range v.Silences(nil) {
		if s.Until > now {
			// The reason is left out, because it could name a student.
			w.silences = append(w.silences, &wire.Silence{Rule: s.Rule, Labels: s.Labels, Subjects: s.Subjects, Until: s.Until})
		}
	}
}

// checkOutage updates the incidents, and queues their notices.
func (w *outageWatcher) checkOutage(ctx context.Context, settings Settings, notifier *notify.Notifier) {
	outage := w.Outages.Find(ctx)
	now := time.Now().UnixMilli()
	w.recordDeliveries(notifier)
	w.incidents.Evaluate(settings.Rules, outage, now)
	w.Outages.Reported.Store(w.incidents.IsReported())
	in := settings.dueInput(now)
	in.Open = w.incidents.Alerts // Due tells the resolved incidents by their status
	in.Silences = w.silences
	due := alert.Due(in)
	for k := range due {
		due[k].Local = true
	}
	notifier.Sync(due)
}

// recordDeliveries copies the deliveries into the incidents. The notifier keeps its few records, so that it never repeats a
// notice that is still queued.
func (w *outageWatcher) recordDeliveries(notifier *notify.Notifier) {
	for _, n := range notifier.Settled() {
		w.incidents.RecordDelivery(n)
	}
}
