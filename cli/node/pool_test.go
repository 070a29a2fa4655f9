package node_test

import (
	"os"
	"path/filepath"
	"testing"

	"cohort/cli/node"
)

func TestReadWorkerFile_ChecksPool(t *testing.T) {
	read := func(pool string) (node.WorkerFile, error) {
		path := filepath.Join(t.TempDir(), "worker.yaml")
		if err := os.WriteFile(path, []byte("data_dir: data\ncoordinators: ['127.0.0.1:1']\npool: "+pool), 0o600); err != nil {
			t.Fatal(err)
		}
		return node.ReadWorkerFile(path, "w")
	}
	f, err := read("red")
	if err != nil {
		t.Fatal(err)
	}
	if got := f.Worker().Pool; got != "red" {
		t.Errorf("pool = %q, want red", got)
	}
	if _, err := read("two words"); err == nil {
		t.Error("a pool with a space is accepted, want an error")
	}
}
