package gateway

import (
	"net/http"
	"strings"
	"testing"
)

func newClusterWithStoppedDefault(t *testing.T) *fakeCluster {
	t.Helper()
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}), Deployed{Model: "latin", KeepsDefault: true})
	return o
}

func TestStoppedDefault_KeepsItsRequests(t *testing.T) {
	o := newClusterWithStoppedDefault(t)
	if status, _ := o.attempt("ann", "1", "k", true); status != http.StatusAccepted {
		t.Fatalf("status of the attempt = %d, want 202", status)
	}
	if got := o.State.Read().AttemptsOf("ann")[0].Model; got != "latin" {
		t.Errorf("the attempt was stored for model %q, want latin", got)
	}
	status, text, _ := o.send("/invocations", `{}`)
	if status != http.StatusNotFound || !strings.Contains(text, "latin") {
		t.Errorf("/invocations = %d %s, want 404 with the default model's name", status, text)
	}
}

func TestHealth_SucceedsIfAnyModelServes(t *testing.T) {
	o := newClusterWithStoppedDefault(t)
	for path, want := range map[string]int{"/health": http.StatusOK, "/health?model=latin": http.StatusNotFound} {
		if got, _, _ := o.get(path); got != want {
			t.Errorf("status of %s = %d, want %d", path, got, want)
		}
	}
	o.deploy(Deployed{Model: "latin", KeepsDefault: true})
	if got, _, _ := o.get("/ping"); got != http.StatusNotFound {
		t.Errorf("status of /ping while no model serves = %d, want 404", got)
	}
}
