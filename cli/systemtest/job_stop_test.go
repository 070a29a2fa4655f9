package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestJobStop_SaysWhatBecameOfTheRollout(t *testing.T) {
	t.Parallel()
	const note = "the rollout of m@2 was cancelled"
	_, url := newFake(t, map[string][]any{"POST /v1/jobs/j/stop": {wire.SubmitReply{ID: "j", Note: note}}})
	cohort(t, "", nil, "job", "stop", "j", "--addr", url).expect(t, 0, note)
}

func TestJobRun_NamesAnEarlierActiveRun(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "job.yaml")
	const text = "name: weekly\nkind: pipeline\nsource: {kind: attempts}\nmodel: {kind: rekt}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, url := newFake(t, map[string][]any{
		"POST /v1/jobs": {wire.SubmitReply{ID: "new"}},
		"GET /v1/jobs":  {[]wire.JobView{job("new", wire.Running), job("old", wire.Running)}},
	})
	o := cohort(t, "", nil, "job", "run", file, "-d", "--addr", url)
	o.expect(t, 0, "the earlier run old is still active")
	if got := strings.Count(o.err, "is still active"); got != 1 {
		t.Errorf("got %d warnings in %q, want 1", got, o.err)
	}
}
