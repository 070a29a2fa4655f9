package consensus

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
)

func TestWithholdVote_PreventsSoleVoterFromElectingItself(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		n := alone(t, dir, state.New())
		if err := errors.Join(n.WithholdVote(1000), n.Close()); err != nil {
			t.Fatal(err)
		}
		_, transport := raft.NewInmemTransport("")
		n, err := Open(Config{ID: "c1", Dir: dir, Transport: transport, Timings: DefaultTimings(), State: state.New(), Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		<-time.After(10 * time.Second)
		if n.IsLeader() {
			t.Error("a member that lacks most of the log has elected itself")
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
}

func TestRewrite_DoesNotHideCorruption(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), logFile)
	s, err := openStore(path, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close() //nolint:errcheck // the test is over
	err = s.Set([]byte(keyCluster), []byte("good name"))
	content, readErr := os.ReadFile(path)
	if err := errors.Join(err, readErr, os.WriteFile(path, bytes.ReplaceAll(content, []byte("good name"), []byte("hood name")), 0o600)); err != nil {
		t.Fatal(err)
	}
	if err := s.rewrite(); !errors.Is(err, ErrCorrupt) || len(s.corrupt) != 1 {
		t.Errorf("rewrite = %v with %d reports, want ErrCorrupt and one report", err, len(s.corrupt))
	}
}
