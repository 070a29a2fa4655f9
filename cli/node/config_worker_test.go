package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
)

func TestReadWorkerFile_ChecksExecTimeout(t *testing.T) {
	t.Parallel()
	for line, c := range map[string]struct {
		want      time.Duration
		isRefused bool
	}{
		"":                  {},
		"exec_timeout: 90m": {want: 90 * time.Minute},
		"exec_timeout: 2d":  {want: 48 * time.Hour},
		"exec_timeout: 600": {isRefused: true},
		"exec_timeout: 0s":  {isRefused: true},
		"exec_timeout: -1h": {isRefused: true},
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "worker.yaml")
			if err := os.WriteFile(path, []byte("data_dir: data\ncoordinators: ['127.0.0.1:1']\n"+line), 0o600); err != nil {
				t.Fatal(err)
			}
			f, err := node.ReadWorkerFile(path, "w")
			if c.isRefused {
				if err == nil || !strings.Contains(err.Error(), "not a positive duration") {
					t.Errorf("error = %v, want a refusal of the duration", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := f.Worker().ExecTimeout; got != c.want {
				t.Errorf("ExecTimeout = %s, want %s", got, c.want)
			}
		})
	}
}
