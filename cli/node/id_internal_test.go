package node

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// writeNodeFile writes a configuration file with a data directory and more keys, and returns both paths.
func writeNodeFile(t *testing.T, keys string) (path, dir string) {
	t.Helper()
	dir = t.TempDir()
	path = filepath.Join(t.TempDir(), "node.yaml")
	err := os.WriteFile(path, []byte("data_dir: "+dir+"\n"+keys), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return path, dir
}

func TestReadWorkerFile_DefaultsTheID(t *testing.T) {
	t.Parallel()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ keys, stored, want string }{
		"a new directory": {"", "", host + "-worker"},
		"a renamed host":  {"", "old-worker", "old-worker"},
		"a configured ID": {"id: w1", "old-worker", "w1"},
	} {
		path, dir := writeNodeFile(t, "coordinators: [c1]\n"+c.keys)
		storeID(dir, c.stored, slog.New(slog.DiscardHandler))

		f, err := ReadWorkerFile(path, "")

		if err != nil || f.ID != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, f.ID, err, c.want)
		}
	}
}

func TestReadCoordinatorFile_DoesNotGuessTheIDOfOlderData(t *testing.T) {
	t.Parallel()
	path, dir := writeNodeFile(t, "")
	n := mustStartCoordinator(t, Coordinator{
		ID: "c1", DataDir: dir, HTTP: "127.0.0.1:0", Raft: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler),
	})
	f, err := ReadCoordinatorFile(path, "")
	if err != nil || f.ID != "c1" {
		t.Fatalf("got %q, %v; want the ID of the coordinator at %s", f.ID, err, n.URL())
	}
	err = os.Remove(filepath.Join(dir, idFile))
	if err != nil {
		t.Fatal(err)
	}

	_, err = ReadCoordinatorFile(path, "")

	if err == nil || !strings.Contains(err.Error(), "set the id that the node had") {
		t.Errorf("got %v, want an error that asks for the ID", err)
	}
}

func TestReadNodeFiles_FollowTheHostNameUntilTheNodeHasData(t *testing.T) {
	t.Parallel()
	for file, wantsStored := range map[string]bool{
		"unrelated": false, "tls.json": true, "raft/log.db": true, "blobs/a": true, coordinatorsFile: true,
	} {
		path, dir := writeNodeFile(t, "")
		workerPath := filepath.Join(t.TempDir(), "worker.yaml")
		storeID(dir, "the-image", slog.New(slog.DiscardHandler))
		err := errors.Join(
			os.WriteFile(workerPath, []byte("{data_dir: "+dir+", coordinators: [c1], join_token: 'env:TOKEN'}"), 0o600),
			os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o700),
			os.WriteFile(filepath.Join(dir, file), nil, 0o600),
		)
		if err != nil {
			t.Fatal(err)
		}

		coordinator, coordinatorErr := ReadCoordinatorFile(path, "")
		worker, workerErr := ReadWorkerFile(workerPath, "")

		if err := errors.Join(coordinatorErr, workerErr); err != nil {
			t.Fatal(err)
		}
		for _, id := range []string{coordinator.ID, worker.ID} {
			isStored := id == "the-image"
			if isStored != wantsStored {
				t.Errorf("with the file %s: got the ID %q; want the stored ID: %t", file, id, wantsStored)
			}
		}
	}
}
