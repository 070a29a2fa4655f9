package consensus

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/durable"
)

// Raft stores the checksum of a snapshot's content in metaFile, along with the index, the term and the members.
// metaChecksumFile holds the checksum of metaFile itself. Snapshots from older releases do not have it.
const (
	metaFile         = "meta.json"
	metaChecksumFile = "meta.crc"
)

func (s *encryptedSnapshots) metaChecksum(id string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(s.dir, id, metaFile))
	return fmt.Appendf(nil, "%08x\n", crc32.ChecksumIEEE(text)), err
}

// writeMetaChecksum adds the checksum file to a stored snapshot.
func (s *encryptedSnapshots) writeMetaChecksum(id string) error {
	sum, err := s.metaChecksum(id)
	if errors.Is(err, fs.ErrNotExist) { // newer snapshots have already evicted this snapshot
		return nil
	}
	if err != nil {
		return err
	}
	return durable.WriteFile(durable.OS{}, filepath.Join(s.dir, id, metaChecksumFile), sum)
}

// verifyMeta returns an error if a snapshot's metaFile cannot be read or does not match its checksum.
func (s *encryptedSnapshots) verifyMeta(id string) error {
	sum, err := s.metaChecksum(id)
	if err != nil {
		return err
	}
	stored, err := os.ReadFile(filepath.Join(s.dir, id, metaChecksumFile))
	if err == nil && !bytes.Equal(stored, sum) {
		return errors.New(metaFile + " does not match its checksum")
	}
	return nil
}

// verify returns an error that wraps ErrCorrupt if a snapshot does not match its checksums, lacks a file or has a
// bad block.
func (s *encryptedSnapshots) verify(id string) error {
	err := s.verifyMeta(id)
	if err == nil {
		var content io.ReadCloser
		_, content, err = s.SnapshotStore.Open(id) // reads the whole content
		if err == nil {
			return content.Close()
		}
	}
	if _, isIO := errors.AsType[*fs.PathError](err); isIO && !errors.Is(err, fs.ErrNotExist) && !badblock.Is(err) {
		return err
	}
	return fmt.Errorf("%s: %w: %w", filepath.Join(s.dir, id), ErrCorrupt, err)
}

// snapshotSurvey is the result of verifying a member's snapshots, newest first, until an intact snapshot is found.
type snapshotSurvey struct {
	intactThrough  uint64   // last index in the intact snapshot; 0 if there is none
	corrupt        []string // IDs of the newer, corrupt snapshots
	corruptThrough uint64   // last index in the corrupt snapshots
	corruption     error    // error of the newest corrupt snapshot
}

func (s *encryptedSnapshots) survey() (found snapshotSurvey, err error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return found, err
	}
	var ids []string
	for _, e := range entries {
		if _, ok := indexOfSnapshot(e.Name()); ok && e.IsDir() {
			ids = append(ids, e.Name())
		}
	}
	index := func(id string) uint64 { n, _ := indexOfSnapshot(id); return n }
	slices.SortFunc(ids, func(a, b string) int { return cmp.Or(cmp.Compare(index(b), index(a)), cmp.Compare(b, a)) })
	for _, id := range ids {
		err := s.verify(id)
		if !errors.Is(err, ErrCorrupt) {
			found.intactThrough = index(id)
			return found, err
		}
		found.corrupt = append(found.corrupt, id)
		found.corruptThrough = max(found.corruptThrough, index(id))
		found.corruption = cmp.Or(found.corruption, err)
	}
	return found, nil
}

// indexOfSnapshot parses a snapshot's last index from its directory name. ok is false unless the name belongs to a
// finished snapshot.
func indexOfSnapshot(name string) (index uint64, ok bool) {
	parts := strings.Split(name, "-") // term, index, time
	if len(parts) != 3 || strings.HasSuffix(name, unfinished) {
		return 0, false
	}
	index, err := strconv.ParseUint(parts[1], 10, 64)
	return index, err == nil
}
