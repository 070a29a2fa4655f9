package systemtest

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestJobStatus_PrintsWhyWorkersAreIdle(t *testing.T) {
	t.Parallel()
	const note = "6 workers are idle because tune.lag is 2; raise it to run more trials at once"
	_, url := newFake(t, map[string][]any{
		"GET /v1/jobs/j1": {wire.JobView{Job: wire.Job{ID: "j1", Status: wire.Running}, IdleNote: note}},
	})
	o := cohort(t, "", nil, "job", "status", "j1", "--addr", url)
	if !strings.Contains(o.out, "\n"+note+"\n") {
		t.Errorf("got %+v, want the line %q", o, note)
	}
}
