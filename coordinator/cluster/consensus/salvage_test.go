package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// Positions in the log that writeAttemptLog writes.
const (
	firstAttemptIndex = 3
	loggedAttempts    = 40
)

func commandEntry(t *testing.T, index uint64, n wire.Number, body any) *raft.Log {
	t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		t.Fatal(err)
	}
	data, err := state.Encode(env)
	if err != nil {
		t.Fatal(err)
	}
	return &raft.Log{Index: index, Term: 2, Type: raft.LogCommand, Data: data}
}

// writeAttemptLog writes a log with one transaction per attempt. The last entry seals all but the last two attempts.
func writeAttemptLog(t *testing.T) (dir string) {
	t.Helper()
	entries := []*raft.Log{
		{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(votersOf([]Peer{{"c1", "address"}}))},
		commandEntry(t, 2, wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel}),
	}
	for k := range uint64(loggedAttempts) {
		attempts := []wire.Attempt{{Student: "ann", ID: fmt.Sprint(k), Skill: "1"}}
		entries = append(entries, commandEntry(t, firstAttemptIndex+k, wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: attempts}))
	}
	seal := wire.SealAttempts{Segment: wire.AttemptSegment{First: 1, Last: loggedAttempts - 2, Hash: "hash"}}
	entries = append(entries, commandEntry(t, firstAttemptIndex+loggedAttempts, wire.CmdSealAttempts, seal))
	dir = t.TempDir()
	err := writeEmptyLog(dir, nil, func(s *store) (err error) {
		s.db.NoSync = true
		for _, e := range entries {
			err = errors.Join(err, s.StoreLog(e))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func editFile(t *testing.T, path string, edit func(content []byte) []byte) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, edit(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// mustSalvage checks that a directory is corrupt, and reads its intact data.
func mustSalvage(t *testing.T, dir string) *Salvage {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	if _, err := OpenSurvivor(dir, true, nil, log); !errors.Is(err, ErrCorrupt) {
		t.Fatalf("OpenSurvivor = %v, want ErrCorrupt", err)
	}
	s, err := ReadSalvage(dir, nil, log)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestReadSalvage_RecoversAllEntriesDespiteTornMetaPage(t *testing.T) {
	t.Parallel()
	for _, pages := range [][]int{{0}, {1}, {0, 1}} {
		dir := writeAttemptLog(t)
		editFile(t, filepath.Join(dir, logFile), func(content []byte) []byte {
			for _, page := range pages {
				clear(content[page*os.Getpagesize()+40:][:40])
			}
			return content
		})
		s := mustSalvage(t, dir)
		got := s.State.Read().AttemptLog()
		if got.Last != loggedAttempts || got.Sealed != loggedAttempts-2 || len(s.Gaps) > 0 {
			t.Errorf("meta pages %v: got %+v with the gaps %v, want every entry", pages, got, s.Gaps)
		}
	}
}

func TestReadSalvage_ContinuesAfterACorruptEntry(t *testing.T) {
	t.Parallel()
	dir := writeAttemptLog(t)
	editFile(t, filepath.Join(dir, logFile), func(content []byte) []byte {
		return bytes.ReplaceAll(content, []byte(`"Index":10,"Term":2`), []byte(`"Index":10,"Term":3`))
	})
	s := mustSalvage(t, dir)
	if diff := cmp.Diff([]Gap{{10, 10}}, s.Gaps); diff != "" {
		t.Errorf("gaps (-want +got):\n%s", diff)
	}
	// The seal would have dropped an attempt that its segment lacks.
	if got := len(s.State.Read().AttemptTail(0)); got != loggedAttempts-1 {
		t.Errorf("got %d unsealed attempts, want %d", got, loggedAttempts-1)
	}
}

func TestSalvage_ReplaceStartsANewClusterBeyondAllUsedIndexes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const usedIndex = 5 * indexMargin
		dir := writeAttemptLog(t)
		editFile(t, filepath.Join(dir, logFile), func(content []byte) []byte { return append(make([]byte, 80), content[80:]...) })
		s := mustSalvage(t, dir)
		if err := s.Replace(s.Members[0].Peer, usedIndex); err != nil {
			t.Fatal(err)
		}
		replica := state.New()
		n := alone(t, dir, replica)
		last, _ := n.LogIndexes()
		if got := replica.Read().AttemptLog().Last; got != loggedAttempts || last <= usedIndex {
			t.Errorf("got %d attempts at index %d, want %d after index %d", got, last, loggedAttempts, usedIndex)
		}
		if got := n.Compacted(); got < s.Index { // an earlier erasure would run again, and delete the copy of the corrupt files
			t.Errorf("Compacted = %d, want at least %d", got, s.Index)
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
}

func TestReadSalvage_RejectsASnapshotThatFailsItsChecksum(t *testing.T) {
	t.Parallel()
	dir := writeAttemptLog(t)
	s, err := ReadSalvage(dir, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Replace(s.Members[0].Peer, 0); err != nil {
		t.Fatal(err)
	}
	for _, path := range filesWith(t, dir, `"ann"`) {
		editFile(t, path, func(content []byte) []byte { return bytes.ReplaceAll(content, []byte(`"ann"`), []byte(`"amn"`)) })
	}
	if got := mustSalvage(t, dir); got.Index != 0 {
		t.Errorf("got the state at index %d, want nothing", got.Index)
	}
}
