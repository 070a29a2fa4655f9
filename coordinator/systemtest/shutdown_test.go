package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// requestOnce sends a request to a coordinator without retries. It returns the HTTP status, or 0 if there is no
// response.
func (w *simCluster) requestOnce(id, method, path string, body io.Reader) int {
	transport := &http.Transport{DialContext: w.net.Host("application").Dial, DisableKeepAlives: true}
	url := "http://" + w.addrs[slices.Index(w.ids, id)] + path
	request, err := http.NewRequestWithContext(w.t.Context(), method, url, body)
	if err != nil {
		return 0
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close() //nolint:errcheck // read only
	return response.StatusCode
}

func (w *simCluster) stopGracefully(id string) {
	w.coordinators[id].PrepareStop(w.t.Context())
	if err := w.coordinators[id].Close(); err != nil {
		w.t.Error(err)
	}
}

func (w *simCluster) followers() []string {
	leader := w.leader()
	return slices.DeleteFunc(slices.Clone(w.ids), func(id string) bool { return id == leader })
}

// withServingCluster runs a test on three coordinators that pass the /serving probe.
func withServingCluster(t *testing.T, test func(t *testing.T, w *simCluster)) {
	t.Helper()
	s := seedtest.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		w := newSimCluster(t, s)
		defer w.close()
		w.leader()
		for _, id := range w.ids {
			w.await(id+" to serve", time.Minute, func() bool { return w.requestOnce(id, http.MethodGet, "/serving", nil) == http.StatusOK })
		}
		sleep(10 * time.Second) // give the feature level time to rise
		test(t, w)
	})
}

const attemptsPath = "/v1/students/ann/attempts"

func attemptBody(id int64) string {
	return fmt.Sprintf(`{"id": "%d", "skill": "s", "correct": true}`, id)
}

func TestPrepareStop_LeaderFailsNoAttempt(t *testing.T) {
	t.Parallel()
	withServingCluster(t, func(t *testing.T, w *simCluster) {
		var sent atomic.Int64
		var stopped atomic.Bool
		var senders sync.WaitGroup
		leader := w.leader()
		w.net.Host("application")
		for _, id := range w.followers() {
			senders.Go(func() {
				for ; !stopped.Load(); sleep(time.Millisecond) {
					n := sent.Add(1)
					path := fmt.Sprintf("/v1/students/s%d/attempts", n/8) // a new student every 8 attempts, because each request reads the student's whole history
					if status := w.requestOnce(id, http.MethodPost, path, strings.NewReader(attemptBody(n))); status != http.StatusAccepted {
						t.Errorf("an attempt sent to %s: got status %d, want 202", id, status)
					}
				}
			})
		}
		sleep(20 * time.Millisecond)
		w.stopGracefully(leader)
		stopped.Store(true)
		senders.Wait()
		if log, err := w.client("user").AttemptLog(t.Context()); err != nil || log.Last != uint64(sent.Load()) {
			t.Errorf("got %d attempts in the log and error %v, want %d", log.Last, err, sent.Load())
		}
	})
}

func TestPrepareStop_FinishesRequestsInFlight(t *testing.T) {
	t.Parallel()
	withServingCluster(t, func(t *testing.T, w *simCluster) {
		follower, status := w.followers()[0], make(chan int, 1)
		body, upload := io.Pipe()
		go func() { status <- w.requestOnce(follower, http.MethodPost, attemptsPath, body) }()
		go func() {
			sleep(2 * time.Second)
			_, err := io.WriteString(upload, attemptBody(1))
			upload.CloseWithError(err)
		}()
		sleep(time.Second)
		w.stopGracefully(follower)
		if got := <-status; got != http.StatusAccepted {
			t.Errorf("got status %d, want 202", got)
		}
	})
}

func TestServing_SurvivesQuorumLossButNotARestart(t *testing.T) {
	t.Parallel()
	withServingCluster(t, func(t *testing.T, w *simCluster) {
		check := func(path string, want int) {
			t.Helper()
			if got := w.requestOnce("c3", http.MethodGet, path, nil); got != want {
				t.Errorf("%s: got status %d, want %d", path, got, want)
			}
		}
		w.stopGracefully("c1")
		w.stopGracefully("c2")
		sleep(time.Minute)
		check("/serving", http.StatusOK)
		check("/ready", http.StatusServiceUnavailable)
		w.stopGracefully("c3")
		w.startCoordinator("c3")
		check("/serving", http.StatusServiceUnavailable)
	})
}

func TestRelay_ReachesEveryCoordinatorThroughOneAddress(t *testing.T) {
	t.Parallel()
	withServingCluster(t, func(t *testing.T, w *simCluster) {
		api := w.clientOf("user", w.addrs[0])
		for _, id := range w.ids {
			if got, err := api.ForCoordinator(id).MachineCheckup(t.Context()); err != nil || got.Node != id {
				t.Errorf("checkup: got %q and error %v, want %s", got.Node, err, id)
			}
			if got, err := api.ForCoordinator(id).AuditCheck(t.Context()); err != nil || got.Coordinator != id {
				t.Errorf("audit check: got %q and error %v, want %s", got.Coordinator, err, id)
			}
		}
		w.net.Isolate("c3")
		for id, want := range map[string]wire.Code{"c3": wire.CodeNoLeader, "c9": wire.CodeNotFound} {
			if _, err := api.ForCoordinator(id).MachineCheckup(t.Context()); code(err) != want {
				t.Errorf("%s: got %v, want code %s", id, err, want)
			}
		}
	})
}
