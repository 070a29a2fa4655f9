package routes_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestGetJob_WarnsOfUnreachableWorkerPorts(t *testing.T) {
	b := newBench(t)
	b.ready()
	const listen, serve = "w.test:7075", "w.test:7076"
	b.must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w", Session: "s", Addr: listen, Resources: wire.Resources{Cores: 9}}})
	api := routes.New(routes.Deps{
		State: b.state, Consensus: b.solo, Progress: jobview.NewProgress(),
		Workers: routes.FakeNode{ConnectErrors: map[string]error{listen: errors.New("timeout"), serve: errors.New("timeout")}},
	})
	for run, want := range map[jobfile.RunKind]string{jobfile.Batch: "", jobfile.Gang: listen, jobfile.Service: serve} {
		id := string(run) + "-a1"
		task := id + "/s/0"
		b.must(wire.CmdSubmitJob, wire.SubmitJob{
			Job: wire.Job{ID: id, Name: string(run)}, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Run: run, Tasks: 1}},
		})
		token := b.must(wire.CmdAssign, wire.Assign{
			Gang: run == jobfile.Gang, Placements: []wire.Placement{{Task: task, Node: "w", Session: "s", Granted: wire.Resources{Cores: 1}}},
		})
		if run == jobfile.Service {
			b.must(wire.CmdTaskReady, wire.TaskReady{Task: task, Token: token, Addr: serve + "/replica"})
		}
		w := httptest.NewRecorder()
		api.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/jobs/"+id, nil))
		var view wire.JobView
		if err := json.Unmarshal(w.Body.Bytes(), &view); err != nil || w.Code != http.StatusOK {
			t.Fatalf("%s: status %d, %v", run, w.Code, err)
		}
		for _, addr := range []string{listen, serve} {
			if strings.Contains(view.Warning, addr) != (addr == want) {
				t.Errorf("%s: got warning %q, want only the address %q", run, view.Warning, want)
			}
		}
	}
}
