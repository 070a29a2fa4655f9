//go:build linux

package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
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
