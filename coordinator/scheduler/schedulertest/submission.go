package schedulertest

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// ReKTFile is the job file of a pipeline that trains ReKT.
const ReKTFile = "name: j\nkind: pipeline\nsource: {kind: lake, lake: {url: /lake}}\nmodel: {kind: rekt}\n"

// SubmitAsCLI submits a job file with its defaults written out, as the CLI does.
func SubmitAsCLI(t *testing.T, file string) expand.Submission {
	t.Helper()
	spec, err := jobfile.ParseSpec("job.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	text, err := spec.Text()
	if err != nil {
		t.Fatal(err)
	}
	s, err := expand.Submit(text, expand.Run{Level: featurelevel.Newest})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// SubmitPipeline returns the stages of a pipeline that has further keys.
func SubmitPipeline(t *testing.T, keys string) []wire.Stage {
	t.Helper()
	return SubmitAsCLI(t, "name: p\nkind: pipeline\nsource: {kind: attempts}\nmodel: {kind: rekt}\n"+keys).Stages
}
