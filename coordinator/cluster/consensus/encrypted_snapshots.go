package consensus

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/badblock"
)

// encryptedSnapshots is a file snapshot store that encrypts the snapshots' content. Callers see the plaintext and its
// size, because members send snapshots to each other and have different keys. The exception is List, which returns the
// sizes of the encrypted files.
type encryptedSnapshots struct {
	raft.SnapshotStore
	dir  string // has one subdirectory per snapshot, named after its ID
	keys *atrest.Keyring
}

func openSnapshots(c Config) (*encryptedSnapshots, error) {
	files, err := raft.NewFileSnapshotStoreWithLogger(c.Dir, keepSnapshots, adaptLogger(c.Logger, nil))
	if err != nil {
		return nil, fmt.Errorf("open snapshots: %w", err)
	}
	return &encryptedSnapshots{files, filepath.Join(c.Dir, snapshotDir), c.Keys}, nil
}

// Create implements raft.SnapshotStore.
func (s *encryptedSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	to, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, transport)
	if err != nil {
		return nil, err
	}
	w, err := s.keys.Keys().NewWriter(to)
	if err != nil {
		return nil, cancelSink(to, err)
	}
	return &notifyingSink{SnapshotSink: &encryptedSink{to, w}, stored: func() error { return s.writeMetaChecksum(to.ID()) }}, nil
}

// encryptedSink encrypts what is written to a sink.
type encryptedSink struct {
	raft.SnapshotSink
	w io.WriteCloser
}

func (s *encryptedSink) Write(p []byte) (int, error) { return s.w.Write(p) }

func (s *encryptedSink) Close() error {
	if err := s.w.Close(); err != nil {
		return cancelSink(s.SnapshotSink, err)
	}
	return s.SnapshotSink.Close()
}

// snapshotReader reads the plaintext of an open snapshot.
type snapshotReader struct {
	io.Reader
	io.Closer
}

// Open implements raft.SnapshotStore.
func (s *encryptedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if err := s.verifyMeta(id); err != nil {
		return nil, nil, fmt.Errorf("open snapshot %s: %w", id, err)
	}
	meta, file, err := s.SnapshotStore.Open(id)
	if err != nil {
		return nil, nil, err
	}
	b := bufio.NewReader(file)
	start, err := b.Peek(atrest.MagicSize)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	if err == nil && atrest.IsEncrypted(start) {
		meta.Size, err = atrest.PlainSize(meta.Size)
	}
	var plain io.Reader
	if err == nil {
		plain, err = s.keys.Keys().NewReader(b)
	}
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("open snapshot %s: %w", id, err), file.Close())
	}
	return meta, &snapshotReader{plain, file}, nil
}

// isEncrypted reports whether a snapshot's file is encrypted. It avoids Open, which reads the whole file.
func (s *encryptedSnapshots) isEncrypted(id string) (bool, error) {
	f, err := os.Open(filepath.Join(s.dir, id, "state.bin"))
	if err != nil {
		return false, err
	}
	defer f.Close() //nolint:errcheck // read only
	return atrest.StartsEncrypted(f)
}

// encryptOld replaces the unencrypted snapshots with an encrypted copy of the newest snapshot. If a snapshot cannot be
// copied, it is left in place and the next older snapshot is tried. It must be called before Raft starts.
func (s *encryptedSnapshots) encryptOld(transport raft.Transport, log *slog.Logger) error {
	all, err := s.List() // newest first
	if err != nil {
		return err
	}
	kept := false
	for _, m := range all {
		encrypted, err := s.isEncrypted(m.ID)
		if kept && errors.Is(err, fs.ErrNotExist) {
			continue // the store has removed its oldest snapshot to make room for the copy
		}
		isObsolete := kept && badblock.Is(err) // it may be unencrypted, and a newer snapshot replaces it
		if err != nil && !isObsolete {
			return fmt.Errorf("read snapshot %s: %w", m.ID, err)
		}
		if encrypted {
			kept = true
			continue
		}
		if !kept {
			if err := s.copySnapshot(m.ID, transport); err != nil {
				log.Warn("a snapshot cannot be encrypted", "snapshot", m.ID, "error", err)
				continue
			}
			kept = true
		}
		if err := os.RemoveAll(filepath.Join(s.dir, m.ID)); err != nil {
			return fmt.Errorf("remove unencrypted snapshot %s: %w", m.ID, err)
		}
	}
	return nil
}

// copySnapshot stores an encrypted copy of a snapshot.
func (s *encryptedSnapshots) copySnapshot(id string, transport raft.Transport) error {
	meta, content, err := s.Open(id)
	if err != nil {
		return err
	}
	defer content.Close() //nolint:errcheck // read only
	to, err := s.Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, transport)
	if err != nil {
		return err
	}
	if _, err := io.Copy(to, content); err != nil {
		return cancelSink(to, err)
	}
	return to.Close()
}
