package serve_test

import (
	"errors"
	"net/http"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"cohort/dataplane/support/poll"
	"cohort/worker/serve"
)

// heavyRequest returns a request body with the given number of full-window sequences, which is slow to compute.
func heavyRequest(rows int) string {
	row := "[" + strings.Repeat("1,", window-1) + "2],"
	return `{"inputs": [` + strings.TrimSuffix(strings.Repeat(row, rows), ",") + `]}`
}

func TestReplica_EnforcesQueueLimitAndTimeout(t *testing.T) {
	k := storeModel(t, unchanged)
	c := k.config(t)
	c.Queue = 10
	a := post(t, startReplica(t, c), "/invocations", "application/json", heavyRequest(11))
	if a.status != http.StatusServiceUnavailable || !strings.Contains(a.body, "too many sequences are queued") {
		t.Errorf("%+v", a)
	}
	c = k.config(t)
	c.Timeout = time.Millisecond
	r := startReplica(t, c)
	poll.Until(t, "a request takes too long", func() bool {
		a, err := sendRequest(http.MethodPost, "http://"+r.Addr()+"/invocations", "application/json", heavyRequest(9000))
		return err == nil && a.status == http.StatusGatewayTimeout && strings.Contains(a.body, "Request processing time exceeded limit")
	})
}

// Accepted requests get a response, even if the replica closes meanwhile.
func TestClose_FinishesAcceptedRequests(t *testing.T) {
	c := storeModel(t, unchanged).config(t)
	c.Threads = 1
	r := startReplica(t, c)
	const n = 8
	got := make(chan response, n)
	rush := func() {
		http.DefaultClient.CloseIdleConnections()
		for range n {
			go func() {
				a, err := sendRequest(http.MethodPost, "http://"+r.Addr()+"/invocations", "application/json", heavyRequest(2000))
				if err != nil {
					a.body = err.Error()
				}
				got <- a
			}()
		}
	}
	rush()
	queued := regexp.MustCompile(`(?m)^cohort_replica_queue_sequences (\d{4,}|1.*e.*)$`)
	poll.Every(0).UntilNoError(t, "a full queue", func() error {
		a, err := sendRequest(http.MethodGet, "http://"+r.Addr()+"/metrics", "", "")
		noError(t, err)
		if queued.MatchString(a.body) {
			return nil
		}
		if len(got) == n { // all requests ended before the queue was seen to be full
			for range n {
				if a := <-got; a.status != http.StatusOK {
					t.Fatalf("%.200s", a.body)
				}
			}
			rush()
		}
		return errors.New(a.body)
	})
	http.DefaultClient.CloseIdleConnections()
	noError(t, r.Close())
	notTaken := regexp.MustCompile("EOF|reset by peer|broken pipe") // a broken pipe means that the request was still being written
	answered := 0
	for range n {
		switch a := <-got; {
		case a.status == http.StatusOK:
			answered++
		case !notTaken.MatchString(a.body):
			t.Errorf("%.200s", a.body)
		}
	}
	if answered == 0 {
		t.Error("none was answered")
	}
	if _, err := sendRequest(http.MethodGet, "http://"+r.Addr()+"/ping", "", ""); err == nil {
		t.Error("a closed replica answers")
	}
}

func TestMetrics_CountRequests(t *testing.T) {
	r := startReplica(t, storeModel(t, unchanged).config(t))
	post(t, r, "/invocations", "application/json", `{"inputs": [[1], [2]]}`)
	post(t, r, "/invocations", "application/json", `[]`)
	post(t, r, "/v1/step", "application/json", `{"student": "a", "attempts": [{"skill": "7"}]}`)
	post(t, r, "/v1/step", "application/json", `{"student": "a", "from": 1, "attempts": [{"skill": "7"}]}`)
	post(t, r, "/v1/step", "application/json", `{"student": "b", "from": 1, "attempts": [{"skill": "7"}]}`)
	a, err := sendRequest(http.MethodGet, "http://"+r.Addr()+"/metrics", "", "")
	noError(t, err)
	for _, line := range []string{
		`cohort_replica_requests_total{code="200",model="m",path="/invocations",version="3"} 1`,
		`cohort_replica_requests_total{code="400",model="m",path="/invocations",version="3"} 1`,
		`cohort_replica_requests_total{code="409",model="m",path="/v1/step",version="3"} 1`,
		`cohort_replica_request_seconds_count{model="m",path="/v1/step",version="3"} 3`,
		`cohort_replica_batch_sequences_count{model="m",version="3"} 4`,
		`cohort_replica_steps_total{from="state",model="m",version="3"} 1`,
		`cohort_replica_steps_total{from="window",model="m",version="3"} 1`,
		`cohort_replica_steps_total{from="need",model="m",version="3"} 1`,
		`cohort_replica_queue_sequences 0`, `cohort_replica_states 1`,
	} {
		if !strings.Contains(a.body, "\n"+line+"\n") {
			t.Errorf("no %s in\n%s", line, a.body)
		}
	}
}

func TestLanes_ReservesOneCPUForRequests(t *testing.T) {
	have := runtime.GOMAXPROCS(0)
	if got := [3]int{serve.Lanes(1), serve.Lanes(have), serve.Lanes(1000)}; got != [3]int{1, max(1, have-1), max(1, have-1)} {
		t.Errorf("%d of %d", got, have)
	}
}
