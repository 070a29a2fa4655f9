package gateway

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"cohort/dataplane/support/poll"
)

// The leader probes the reported replicas. It marks only the dead replica as unreachable, until that replica is no
// longer deployed.
func TestProbe_MarksOnlyDeadReplicaUnreachable(t *testing.T) {
	o := newFakeCluster(t, "")
	good, bad := newFake(t), newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{good, bad}))
	bad.kill()
	stranger, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer stranger.Close() //nolint:errcheck // the test is over
	report := fmt.Sprintf(`{"gateway": "c2", "silent": [%q, %q, %q]}`, good.addr, bad.addr, stranger.Addr())
	if status, text, _ := o.send("/v1/gateway/stats", report); status != http.StatusNoContent {
		t.Fatalf("%d %s", status, text)
	}
	select {
	case <-o.FoundUnreachable():
	case <-time.After(time.Minute):
		t.Fatal("the killed replica was not found")
	}
	if found := o.Unreachable(); len(found) != 1 || !found[bad.addr] {
		t.Errorf("unreachable are %v, want %s", found, bad.addr)
	}
	if err := stranger.(*net.TCPListener).SetDeadline(time.Now()); err != nil {
		t.Fatal(err)
	}
	if _, err := stranger.Accept(); err == nil {
		t.Error("the leader connected to an address at which no replica is deployed")
	}
	o.deploy(deployed(trafficRoutes(100), []*fake{good}))
	poll.Until(t, "the replica that is no longer deployed is forgotten", func() bool { return len(o.Unreachable()) == 0 })
}

// If one replica hangs, the request is hedged to the other replica.
func TestHedging_SendsRequestToSecondReplicaIfFirstHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newSlowReplicas(t, 400*time.Millisecond)
		defer o.close()
		for k := range 3 {
			if w, took := o.invoke(t.Context(), 1); w.Code != http.StatusOK || took > hedgeDelay || k > 0 && took > 0 {
				t.Errorf("request %d: %d after %v", k, w.Code, took)
			}
		}
	})
}

// If all replicas of a canary hang, the previous version responds instead. The requests count as failures of the
// canary, so that it is rolled back.
func TestHedging_CountsHangingCanaryAsFailed(t *testing.T) {
	o := newFakeCluster(t, "")
	hangs := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // the server notices a disconnect only after the body has been read
		<-r.Context().Done()
	}))
	defer hangs.Close()
	d := deployed(trafficRoutes(50, 50), []*fake{newFake(t)})
	d.Replicas[2] = []string{hangs.Listener.Addr().String()}
	o.deploy(d)
	poll.Until(t, "requests for version 2", func() bool {
		if status, text, header := o.send("/invocations", `{}`); status != http.StatusOK || header.Get(headerVersion) != "1" {
			t.Fatalf("%d %s of version %s", status, text, header.Get(headerVersion))
		}
		return o.Live("m")[2].Requests > 0
	})
	if live := o.Live("m"); live[2].Errors != live[2].Requests || live[1].Errors != 0 {
		t.Errorf("live statistics: %+v", live)
	}
}
