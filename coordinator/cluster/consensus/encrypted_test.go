package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/support/poll"
)

// member starts the only member of a cluster.
func member(t *testing.T, dir string, keys *atrest.Keyring) *Node {
	t.Helper()
	addr, transport := raft.NewInmemTransport("")
	n, err := Open(Config{
		ID: "c1", Dir: dir, Transport: transport, Bootstrap: []Peer{{"c1", string(addr)}}, Timings: DefaultTimings(),
		State: state.New(), Logger: slog.New(slog.DiscardHandler), Keys: keys,
	})
	if err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "it leads", n.IsLeader)
	return n
}

// silence commits an alert silence that contains text.
func silence(t *testing.T, n *Node, text string) {
	t.Helper()
	env, err := state.Envelope(wire.CmdPutSilence, wire.PutSilence{Silence: wire.Silence{ID: text, Until: 1 << 60, Reason: text}}, "test", "")
	if err != nil {
		t.Fatal(err)
	}
	if out, err := n.Propose(t.Context(), env); err != nil || out.Code != wire.OK {
		t.Fatalf("%+v, %v", out, err)
	}
}

// filesWith returns the files under dir that contain text.
func filesWith(t *testing.T, dir, text string) (found []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		if bytes.Contains(data, []byte(text)) {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// secretBase64 occurs in the base64 encoding of secretText, wherever the text starts in the encoded data. Tests search
// for both strings, because log entries store their data as base64 in JSON.
const secretText, secretBase64 = "ann-ann-ann-ann-ann-ann", "YW5uLWFu"

func TestOpen_EncryptsPlaintextLogAndSnapshots(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := member(t, dir, nil)
	level(t, n, wire.FeatureLevel)
	silence(t, n, secretText+"1")
	if err := n.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	silence(t, n, secretText+"2")
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if len(filesWith(t, dir, secretText)) == 0 || len(filesWith(t, dir, secretBase64)) == 0 {
		t.Fatal("the search does not find what is plain")
	}
	keys := atresttest.NewKeyring(t)
	if err := os.WriteFile(filepath.Join(dir, logFile+".new"), []byte("of a killed process"), 0o600); err != nil {
		t.Fatal(err)
	}
	for try := range 3 {
		n = member(t, dir, keys)
		if err := n.Barrier(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := len(n.state.Read().Silences(nil)); got != 2+try {
			t.Errorf("start %d: %d records", try+1, got)
		}
		silence(t, n, fmt.Sprint(secretText, "more", try))
		if try == 1 {
			if err := n.raft.Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
		if found := append(filesWith(t, dir, secretText), filesWith(t, dir, secretBase64)...); len(found) > 0 {
			t.Errorf("start %d: plain in %v", try+1, found)
		}
	}
	if _, err := OpenSurvivor(dir, true, nil, slog.New(slog.DiscardHandler)); err == nil {
		t.Error("it was read without keys")
	}
	s, err := OpenSurvivor(dir, true, keys, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if got := len(s.State.Read().Silences(nil)); got != 5 {
		t.Errorf("a survivor has %d records", got)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// If a member already has the maximum number of snapshots, storing the encrypted copy evicts one of them.
func TestOpen_EncryptsSnapshotsWhenSnapshotStoreIsFull(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := member(t, dir, nil)
	level(t, n, wire.FeatureLevel)
	for k := range keepSnapshots {
		silence(t, n, fmt.Sprint(secretText, k))
		if err := n.raft.Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	n = member(t, dir, atresttest.NewKeyring(t))
	if got := len(n.state.Read().Silences(nil)); got != keepSnapshots {
		t.Errorf("%d records", got)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if found := append(filesWith(t, dir, secretText), filesWith(t, dir, secretBase64)...); len(found) > 0 {
		t.Errorf("plain in %v", found)
	}
}

// Each member has its own keys, so a snapshot is sent to another member as plaintext.
func TestInstallSnapshot_WorksBetweenMembersWithDifferentKeys(t *testing.T) {
	t.Parallel()
	encrypted := func(c *Config) {
		c.Keys = atresttest.NewKeyring(t)
		c.Snapshots = Snapshots{Every: time.Hour, After: 1 << 20, Keep: 1}
	}
	lead, _ := overTCP(t, "c1", t.TempDir(), true, encrypted)
	level(t, lead, wire.FeatureLevel)
	for k := range 5 {
		silence(t, lead, fmt.Sprint(secretText, k))
	}
	if err := lead.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	fresh, at := overTCP(t, "c2", dir, false, encrypted)
	if err := errors.Join(fresh.Enter(lead.Cluster()), lead.Admit(t.Context(), Member{Peer{"c2", at}, true})); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "c2 has the state of c1", func() bool { return len(fresh.state.Read().Silences(nil)) == 5 })
	if got, _ := filepath.Glob(filepath.Join(dir, "snapshots", "*", "state.bin")); len(got) != 1 {
		t.Errorf("c2 got %v, not a snapshot", got)
	}
	if found := append(filesWith(t, dir, secretText), filesWith(t, dir, secretBase64)...); len(found) > 0 {
		t.Errorf("plain in %v", found)
	}
}
