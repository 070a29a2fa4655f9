package systemtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// recordingReceiver records the notifications that it receives from any coordinator.
type recordingReceiver struct {
	mu  sync.Mutex
	got []string
}

func (b *recordingReceiver) Send(_ context.Context, n alert.Notice) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.got = append(b.got, fmt.Sprintf("%s %s %d", n.Alert.Rule, n.Kind, n.Alert.Count))
	return nil
}

func (b *recordingReceiver) all() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.got)
}

// hangingReceiver never accepts a notification: Send blocks until its context ends.
type hangingReceiver struct{}

func (hangingReceiver) Send(ctx context.Context, _ alert.Notice) error {
	<-ctx.Done()
	return ctx.Err()
}

// An incident causes exactly one notification, even if another receiver hangs and the leader changes. Jobs that a user
// stopped cause none.
func TestSimulatedAlerts_NotifyOnceAcrossLeaderChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		box := &recordingReceiver{}
		w := newSimClusterWith(t, seedtest.Seed(t), []jobfile.AlertRule{{Name: "broken", When: jobfile.WhenJobFailed}, {Name: "lost", When: jobfile.WhenWorkerLost, For: "1m"}},
			[]notify.Named{{Receiver: box, Name: "box"}, {Receiver: hangingReceiver{}, Name: "dead"}})
		defer w.close()
		w.leader()
		api := w.client("user")
		for k := range 5 { // no worker has started, so each job is stopped before it runs
			r, err := api.Submit(t.Context(), graphJob(fmt.Sprint("j", k)))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := api.Stop(t.Context(), r.ID, wire.StopRequest{}); err != nil {
				t.Fatal(err)
			}
		}
		w.startWorker("w1")
		sleep(time.Minute)
		if got := box.all(); len(got) != 0 {
			t.Errorf("jobs that a person stopped: %v", got)
		}
		if err := w.workers["w1"].Close(); err != nil {
			t.Fatal(err)
		}
		delete(w.workers, "w1")
		sleep(2 * time.Minute)
		want := []string{"lost firing 1"}
		if d := cmp.Diff(want, box.all()); d != "" {
			t.Fatal(d)
		}
		w.stopCoordinator(w.leader(), false)
		sleep(5 * time.Minute)
		if d := cmp.Diff(want, box.all()); d != "" {
			t.Errorf("under the next leader: %s", d)
		}
		alerts, err := api.Alerts(t.Context(), 0)
		if err != nil || len(alerts) != 1 || alerts[0].Notified["box"] == 0 || alerts[0].Notified["dead"] != 0 {
			t.Errorf("kept: %+v, %v", alerts, err)
		}
		w.startWorker("w1")
		sleep(time.Minute)
		want = append(want, "lost resolved 1")
		if d := cmp.Diff(want, box.all()); d != "" {
			t.Error(d)
		}
		if err := w.workers["w1"].Drain(t.Context()); err != nil { // a worker that leaves gracefully causes no incident
			t.Fatal(err)
		}
		if err := w.workers["w1"].Close(); err != nil {
			t.Fatal(err)
		}
		delete(w.workers, "w1")
		sleep(5 * time.Minute)
		if d := cmp.Diff(want, box.all()); d != "" {
			t.Errorf("a worker that left: %s", d)
		}
	})
}

// switchedReceiver fails until it is repaired.
type switchedReceiver struct {
	recordingReceiver
	repaired atomic.Bool
}

func (r *switchedReceiver) Send(ctx context.Context, n alert.Notice) error {
	if !r.repaired.Load() {
		return errors.New("down")
	}
	return r.recordingReceiver.Send(ctx, n)
}

func TestSimulatedAlerts_KeepReceiverErrorsAcrossLeaderChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		box := &switchedReceiver{}
		rules := []jobfile.AlertRule{{Name: "idle", When: jobfile.WhenNoWorkers}}
		receivers := []notify.Named{{Receiver: box, Name: "box"}, {Receiver: &switchedReceiver{}, Name: "gone"}}
		w := newSimClusterWith(t, seedtest.Seed(t), rules, receivers)
		defer w.close()
		w.leader()
		api := w.client("user")
		expectFailing := func(when string, want ...string) {
			t.Helper()
			failures, err := api.ReceiverErrors(t.Context())
			var got []string
			for _, e := range failures {
				got = append(got, e.Receiver)
			}
			if err != nil || !slices.Equal(got, want) {
				t.Fatalf("%s: got %v, %v, want errors of %v", when, failures, err, want)
			}
		}
		sleep(20 * time.Second)
		expectFailing("at first", "box", "gone")
		w.stopCoordinator(w.leader(), false)
		w.await("a new leader responds", time.Minute, func() bool {
			_, err := api.ReceiverErrors(t.Context())
			return err == nil
		})
		expectFailing("under the next leader", "box", "gone")
		box.repaired.Store(true)
		sleep(15 * time.Second)
		expectFailing("after a success", "gone")
		if d := cmp.Diff([]string{"idle firing 1"}, box.all()); d != "" {
			t.Error(d)
		}
		w.coordinators[w.leader()].Reload(coordinator.Reloadable{Rules: rules, Receivers: receivers[:1]})
		sleep(3 * time.Second)
		expectFailing("after the removal")
	})
}
