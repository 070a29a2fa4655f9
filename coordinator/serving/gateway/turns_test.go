package gateway

import (
	"errors"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"

	"cohort/coordinator/wire"
)

func TestTake_LimitsConcurrentRequestsOfOneStudent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var turns studentTurns
		var requests sync.WaitGroup
		running := make(chan func(), 2*maxWaiting)
		for range maxTurns + 2 {
			requests.Go(func() {
				end, err := turns.take(t.Context(), "demo")
				if !errors.Is(err, errBusyStudent) {
					running <- end
				}
			})
		}
		synctest.Wait()
		must(turns.take(t.Context(), "ann"))()
		(<-running)()
		requests.Wait() // one request gets the free turn, and the other request gives up
		if len(running) != maxTurns {
			t.Errorf("got %d running requests, want %d", len(running), maxTurns)
		}
		for len(running) > 0 {
			(<-running)()
		}
		if len(turns.byStudent) > 0 {
			t.Errorf("got the queues %v after all requests, want none", turns.byStudent)
		}
	})
}

func TestBusyStudent_StoresAttemptsAndRejectsReads(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	o.turns.addRequests("demo", maxTurns+maxWaiting)
	if status, reply := o.attempt("demo", "1", "s1", true); status != http.StatusAccepted || reply.Why == "" {
		t.Errorf("an attempt: got status %d and %+v, want 202 with a reason", status, reply)
	}
	for path, method := range map[string]string{"": http.MethodGet, "/next": http.MethodPost} {
		status, _, header := o.sendAs(method, "/v1/students/demo"+path, `{"skills":["s1"]}`)
		if status != http.StatusTooManyRequests || header.Get("Retry-After") == "" {
			t.Errorf("%s %s: got status %d and %v, want 429 with Retry-After", method, path, status, header)
		}
	}
	if status, text, _ := o.send("/v1/students/standing", `{"students":["ann","demo"]}`); status != http.StatusTooManyRequests {
		t.Errorf("a class: got status %d and %s, want 429", status, text)
	}
	o.turns.addRequests("demo", -maxTurns-maxWaiting)
	if view := readAs[wire.StudentView](t, o, "/v1/students/demo"); view.Answers != 1 {
		t.Errorf("got %d answers afterwards, want 1", view.Answers)
	}
}
