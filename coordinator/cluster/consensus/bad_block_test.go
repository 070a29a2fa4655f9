package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/badblock/badblocktest"
)

func TestReadSalvage_LosesOnlyTheEntriesInABadBlock(t *testing.T) {
	t.Parallel()
	content, err := os.ReadFile(filepath.Join(writeAttemptLog(t), logFile))
	if err != nil {
		t.Fatal(err)
	}
	usedBlocks := len(bytes.TrimRight(content, "\x00"))/badblock.Size + 1
	lostEntries := 0
	for block := range usedBlocks {
		dir := t.TempDir()
		path := filepath.Join(dir, logFile)
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		badblocktest.Break(t, path, block)
		held := content[block*badblock.Size:][:badblock.Size]
		s := mustSalvage(t, dir)
		for _, lost := range append(s.Gaps, Gap{s.Index + 1, firstAttemptIndex + loggedAttempts}) {
			for index := lost.First; index <= lost.Last; index++ {
				lostEntries++
				if !bytes.Contains(held, fmt.Appendf(nil, `"Index":%d,`, index)) {
					t.Errorf("block %d: entry %d was lost, but is in another block", block, index)
				}
			}
		}
	}
	if lostEntries == 0 {
		t.Error("no entry was lost, so the blocks were not broken")
	}
}

func TestScanEntries_FindsLargeEntriesWhosePageHeaderIsLost(t *testing.T) {
	t.Parallel()
	const count = 6
	for _, keys := range []*atrest.Keyring{nil, atresttest.NewKeyring(t)} {
		dir := t.TempDir()
		var entries []*raft.Log
		for index := range uint64(count) {
			entries = append(entries, &raft.Log{Index: index + 1, Term: 1, Data: make([]byte, badblock.Size)})
		}
		if err := writeEmptyLog(dir, keys, func(s *store) error { return s.StoreLogs(entries) }); err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, logFile)
		editFile(t, path, func(content []byte) []byte {
			for block := range slices.Chunk(content, os.Getpagesize()) {
				if bytes.HasPrefix(block[8:], []byte{2, 0}) { // the type of a leaf page
					clear(block[:16])
				}
			}
			return content
		})
		if got, err := scanEntries(path, keys, 0); len(got) != count {
			t.Errorf("encrypted = %t: got %d entries, want %d: %v", keys != nil, len(got), count, err)
		}
	}
}

func FuzzCarveEntries(f *testing.F) {
	f.Add([]byte(checkedStart + checkedStart + checkedStart))
	f.Add([]byte("12345678" + checkedStart + "}\x00\x00\x00\x00\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, content []byte) {
		for key, value := range carveEntries(content) {
			if len(key) != indexKeySize || !bytes.Contains(content, slices.Concat(key, value)) {
				t.Errorf("got the key %q and the value %q, which are not a pair in the content", key, value)
			}
		}
	})
}

// writeSnapshotDir writes a Raft directory whose attempts are only in a snapshot, and returns the snapshot's directory.
func writeSnapshotDir(t *testing.T) (dir, snapshot string) {
	t.Helper()
	dir = writeAttemptLog(t)
	s, err := ReadSalvage(dir, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Replace(s.Members[0].Peer, 0); err != nil {
		t.Fatal(err)
	}
	ids, err := listSnapshots(filepath.Join(dir, snapshotDir))
	if err != nil {
		t.Fatal(err)
	}
	return dir, filepath.Join(dir, snapshotDir, ids[0])
}

func TestReadSalvage_TreatsABadBlockInASnapshotAsCorruption(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]uint64{metaFile: loggedAttempts, "state.bin": 0} {
		dir, snapshot := writeSnapshotDir(t)
		badblocktest.Break(t, filepath.Join(snapshot, name), 0)
		if got := mustSalvage(t, dir).State.Read().AttemptLog().Last; got != want {
			t.Errorf("%s: got %d attempts, want %d", name, got, want)
		}
		if _, err := os.Lstat(filepath.Join(snapshot, name)); err != nil {
			t.Errorf("the only snapshot was removed: %v", err)
		}
	}
}

func TestOpenSurvivor_DoesNotMistakeOtherErrorsForCorruption(t *testing.T) {
	t.Parallel()
	dir, snapshot := writeSnapshotDir(t)
	for _, path := range []string{filepath.Join(snapshot, "state.bin"), filepath.Join(dir, logFile)} {
		// Unlike a denied permission, a loop of symbolic links also stops root.
		if err := errors.Join(os.Remove(path), os.Symlink(path, path)); err != nil {
			t.Fatal(err)
		}
		if _, err := OpenSurvivor(dir, true, nil, slog.New(slog.DiscardHandler)); err == nil || errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: OpenSurvivor = %v, want an error other than ErrCorrupt", path, err)
		}
	}
}

// A page beyond the end of a mapped file causes the same SIGBUS as a bad block.
func TestStore_ReportsAnUnreadablePageAsCorruption(t *testing.T) {
	t.Parallel()
	for name, use := range map[string]func(*store) error{
		"GetLog":   func(s *store) error { return s.GetLog(firstAttemptIndex, new(raft.Log)) },
		"StoreLog": func(s *store) error { return s.StoreLog(&raft.Log{Index: 100}) },
	} {
		s, err := openStore(filepath.Join(writeAttemptLog(t), logFile), nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(s.path, int64(2*os.Getpagesize())); err != nil {
			t.Fatal(err)
		}
		if err := use(s); !errors.Is(err, ErrCorrupt) || len(s.corrupt) != 1 {
			t.Errorf("%s = %v with %d reports, want ErrCorrupt and one report", name, err, len(s.corrupt))
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}
