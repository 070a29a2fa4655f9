//go:build linux

package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"cohort/dataplane/support/poll"
)

const copyingJob = `name: own
kind: graph
stages:
- name: copy
  kind: exec
  exec:
    command: [sh, -c, 'test -f lib.zip && mkdir out && cp lib/net.py out/net.py']
    inputs: [{name: lib, from: '%[1]s'}, {name: lib.zip, from: '%[1]s'}]
    outputs: [out/net.py]
`

func TestJobDownload_ReturnsAFileOfAnInputDirectory(t *testing.T) {
	t.Parallel()
	const want = "layers = 2\n"
	lib := filepath.Dir(write(t, "net.py", want))
	addr := devWith(t, "--workers", "1", "--exec", "sh")
	cohort(t, "", nil, "job", "run", write(t, "job.yaml", fmt.Sprintf(copyingJob, lib)), "--addr", addr).expect(t, 0, "")

	to := t.TempDir()
	cohort(t, "", nil, "job", "download", "own", "copy", "--to", to, "--addr", addr).expect(t, 0, "net.py")

	got, err := os.ReadFile(filepath.Join(to, "out", "net.py"))
	if string(got) != want {
		t.Errorf("the downloaded file has %q (error %v), want %q", got, err, want)
	}
	cohort(t, "", nil, "job", "download", "own", "other", "--addr", addr).expect(t, 4, "it has copy")
}

const failingJob = `name: own
kind: features
data: {events: '%s'}
stages:
- name: fit
  kind: exec
  exec:
    command: [sh, -c, 'mkdir saved && cp answers.csv saved/ && exit 3']
    inputs: [{name: answers.csv, from: validate/answers}]
    outputs: [metrics.txt, saved]
`

func TestJobDownload_ReturnsTheDirectoryOfAFailedCommandUntilAnErasure(t *testing.T) {
	t.Parallel()
	log := "user_id,problem_id,skill_id,correct,order_id\n"
	for k := range 400 {
		log += fmt.Sprintf("u%d,q%d,s%d,%d,%d\n", k/10, k%10, k%10%3, min(k%3, 1), k)
	}
	addr := devWith(t, "--workers", "1", "--exec", "sh")
	job := write(t, "job.yaml", fmt.Sprintf(failingJob, write(t, "events.csv", log)))
	cohort(t, "", nil, "job", "run", job, "--addr", addr).expect(t, 8, "exit code 3")

	to := t.TempDir()
	download := func() outcome { return cohort(t, "", nil, "job", "download", "own", "fit", "--to", to, "--addr", addr) }
	download().expect(t, 0, "may be incomplete")
	if _, err := os.Stat(filepath.Join(to, "saved", "answers.csv")); err != nil {
		t.Errorf("got %v, want the saved file", err)
	}

	cohort(t, "", nil, "student", "forget", "u7", "--yes", "--addr", addr).expect(t, 0, "")
	poll.Until(t, "the erasure", func() bool { return download().code != 0 })
	download().expect(t, 4, "an erasure has deleted saved")
}
