package routes_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestGetJob_NamesJobThatHasReservedFreeResources(t *testing.T) {
	b := newBench(t)
	b.ready()
	b.addWorker("only", 4000)
	submit := func(id string, priority int, memoryMB int64) {
		stage := wire.Stage{Name: "s", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1, Resources: wire.Resources{MemoryMB: memoryMB}}
		b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: id, Priority: priority}, Stages: []wire.Stage{stage}})
	}
	submit("running", 0, 1000)
	assigned := wire.Placement{Task: "running/s/0", Node: "only", Session: "s", Granted: wire.Resources{MemoryMB: 1000}}
	b.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{assigned}})
	submit("urgent", 10, 3500)
	submit("j", 0, 1000)

	_, _, queue := placement.Decide(b.state.Read(), 0, placement.Queue{})
	api := routes.New(routes.Deps{
		State: b.state, Consensus: b.solo, Progress: jobview.NewProgress(),
		HeldBack: func(job string) state.HeldBack { return queue.HeldBack[job] },
	})
	response := httptest.NewRecorder()
	api.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/jobs/j", nil))
	var got wire.JobView
	if err := json.Unmarshal(response.Body.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	const want = "; the free resources are reserved for job urgent"
	if !strings.HasSuffix(got.Stages[0].Reason, want) {
		t.Errorf("the stage's reason is %q, want it to end with %q", got.Stages[0].Reason, want)
	}
	if !strings.HasSuffix(got.Reason, want) {
		t.Errorf("the job's reason is %q, want it to end with %q", got.Reason, want)
	}
}
