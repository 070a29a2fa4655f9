package routes_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/wire"
)

func TestOldWorker_LosesItsSessionAndCannotRegister(t *testing.T) {
	b := newBench(t)
	b.ready()
	b.must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "old", Session: "s"}})
	api := routes.New(routes.Deps{State: b.state, Consensus: b.solo, Workers: routes.FakeNode{}})
	for call, want := range map[string]string{"renew": `"gone":true`, "register": "worker old is too old"} {
		w := httptest.NewRecorder()
		body := strings.NewReader(`{"session": "s"}`)
		api.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/nodes/old/"+call, body))
		if got := w.Body.String(); !strings.Contains(got, want) {
			t.Errorf("response to %s = %s, want it to contain %s", call, got, want)
		}
	}
}
