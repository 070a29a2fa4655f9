//go:build linux

package systemtest

import (
	"fmt"
	"strings"
	"testing"
)

func TestLists_ShowSkippedTrainingAndRemainingVersions(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	run := func(args ...string) string {
		o := cohort(t, "", nil, append(args, "--addr", url)...)
		o.expect(t, 0, "")
		return spaced(o.out)
	}
	expectOnce := func(command, want string) {
		if got := run(strings.Fields(command)...); strings.Count(got, want) != 1 {
			t.Errorf("%s: got\n%s\nwant %q once", command, got, want)
		}
	}
	export := fmt.Sprintf("data: {events: %q, %s}", write(t, "export.csv", lessonLog(1)), lessonColumns)
	job := pipelineOf(export, "register: {model: latin}", "schedule: {cron: "+dailyAt(3)+", min_new: 0.05}")
	run("job", "run", write(t, "job.yaml", job), "-q")
	run("schedule", "trigger", "weekly", "-q")

	expectOnce("job list", "training skipped: no new answers")
	expectOnce("schedule show weekly", "training skipped: no new answers")
	expectOnce("schedule show weekly", "up to 7d")

	expectOnce("model list", "latin 1 ")
	run("model", "delete", "latin@1")
	expectOnce("model list", "latin 0 ")
	expectOnce("model list -o json", `"versions":1`)
}
