package apply

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
)

func TestPlanSchedule_UploadsScriptsWhenApplied(t *testing.T) {
	const file = `{name: nightly, kind: graph, schedule: "0 3 * * *", stages: [
  {name: a, kind: exec, exec: {command: [sh, a.sh], inputs: [{name: a.sh, from: ./a.sh}]}}]}`
	spec, err := jobfile.ParseSpec("job.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") }))
	defer server.Close()
	api := client.New([]string{server.URL}, client.Options{})
	defer api.Close()
	var uploaded []string
	p := Planner{API: api, Resolve: func(_ context.Context, spec *jobfile.Spec, _ string, upload bool) error {
		input := &spec.Stages[0].Exec.Inputs[0]
		if upload {
			uploaded = append(uploaded, input.From)
		}
		input.From = jobfile.ErasedUpload // any hash will do
		return nil
	}}

	change, err := p.planSchedule(t.Context(), scheduleFile{path: "job.yaml", spec: spec}, nil, false)
	if err != nil {
		t.Fatal(err)
	}
	if err := change.Do(t.Context()); err != nil {
		t.Fatal(err)
	}

	if diff := cmp.Diff([]string{"./a.sh"}, uploaded); diff != "" {
		t.Errorf("uploads (-want +got):\n%s", diff)
	}
}
