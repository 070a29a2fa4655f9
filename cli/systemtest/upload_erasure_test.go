//go:build linux

package systemtest

import (
	"fmt"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/tiertest"
)

func TestSchedule_ContinuesAfterErasureOfFilteredStudent(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	url := startCluster(t, 1).URL()
	run := func(args ...string) outcome { return cohort(t, "", nil, append(args, "--addr", url)...) }
	export := write(t, "export.csv", lessonLog(1)+"guest-1,q1,t1,true,2024-03-01T08:00:00,hall\n")
	data := fmt.Sprintf("data: {events: %q, %s, filter: [{column: room, drop: [hall]}]}", export, lessonColumns)
	job := write(t, "job.yaml", pipelineOf(data)+"\nschedule: {cron: "+dailyAt(3)+"}\n")
	trigger := func() (dataset string) {
		j := final(t, run("schedule", "trigger", "weekly", "-q", "-o", "json"))
		if j.Status != wire.Done {
			t.Fatalf("status = %s (%s), want done", j.Status, j.Reason)
		}
		return outputOf(j, "extract", "dataset")
	}
	run("job", "run", job, "-q").expect(t, 0, "")
	want := trigger()

	run("student", "forget", "guest-1", "--yes").expect(t, 0, "under a former ID")
	poll.Until(t, "the certificate", func() bool { return run("student", "certificate", "guest-1").code == 0 })
	run("job", "run", job, "-q").expect(t, 5, "An erasure has deleted an upload")
	for range 2 {
		if got := trigger(); got != want {
			t.Errorf("dataset = %s, want %s", got, want)
		}
	}
}
