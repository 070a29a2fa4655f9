package coordinator_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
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
		w := newSimClusterWith(t, seed(t), []jobfile.AlertRule{{Name: "broken", When: jobfile.WhenJobFailed}, {Name: "lost", When: jobfile.WhenWorkerLost, For: "1m"}},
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
