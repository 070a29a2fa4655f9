package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/dkt/simulate"
)

// "job run", "job status" and "job report" all mention files that were skipped.
func TestJobCommands_ReportSkippedFiles(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	text, err := os.ReadFile(simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3}))
	if err != nil {
		t.Fatal(err)
	}
	dir, add := days(t, string(text), 1)
	add()
	if err := os.WriteFile(filepath.Join(dir, "b.csv.zst"), []byte("x"), 0o644); err != nil {
		t.Fatal(err)
	}
	job := write(t, "retrain.yaml", pipelineOf(fmt.Sprintf("source: {kind: lake, lake: {url: %q}}\nvalidate: {drift: false}", dir)))
	const said = "left out: 1 file, the header does not have the columns of an event log"
	run := cohort(t, "", nil, "job", "run", job, "--addr", url)
	run.expect(t, 0, "")
	_, id, _ := strings.Cut(run.err, "job ")
	id, _, _ = strings.Cut(id, " ")
	status := cohort(t, "", nil, "job", "status", id, "--addr", url)
	report := cohort(t, "", nil, "job", "report", id, "--addr", url)
	for name, out := range map[string]string{"run": run.out, "status": status.out, "report": report.out} {
		if !strings.Contains(out, said) {
			t.Errorf("job %s does not say %q:\n%s", name, said, out)
		}
	}
}
