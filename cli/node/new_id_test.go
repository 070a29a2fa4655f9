package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/cli/node"
)

func TestStartWorker_JoinsAgainWithANewID(t *testing.T) {
	t.Parallel()
	s := newStaticCluster(t, "127.0.51.64")
	s.startAll(node.TLSOn)
	s.stopWorker()
	c := node.Worker{ID: "renamed", DataDir: s.workerDir, Coordinators: s.addrs, Listen: "127.0.0.1:0", Logger: quiet()}
	wantStoredID := func(want string) {
		t.Helper()
		got, err := os.ReadFile(filepath.Join(s.workerDir, "id"))
		s.must(err)
		if string(got) != want+"\n" {
			t.Errorf("stored ID = %q, want %q", got, want)
		}
	}

	_, err := node.StartWorker(s.ctx, c)
	if err == nil || !strings.Contains(err.Error(), "only for the id w:") {
		t.Fatalf("without a token: got %v, want an error that names the former ID", err)
	}
	wantStoredID("w")

	c.TLS.JoinToken = workerToken
	renamed, err := node.StartWorker(s.ctx, c)
	s.must(err)
	defer func() { s.must(renamed.Close()) }()
	s.must(renamed.Ready(s.ctx))
	wantStoredID("renamed")
}
