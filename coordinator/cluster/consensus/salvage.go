package consensus

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/boltsum"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/durable"
)

// Salvage is the data that still verifies in a corrupt Raft directory. No Node may use the directory meanwhile.
type Salvage struct {
	Replayed
	Gaps []Gap // lost entries before Index, in ascending order
	// Unverified is the directory of the snapshot that State is based on, if the snapshot's checksum is lost. Only its
	// structure was checked.
	Unverified string

	config Config
}

// Gap is a range of lost log entries. Both bounds are inclusive.
type Gap struct{ First, Last uint64 }

// ReadSalvage loads the newest usable snapshot in dir, and applies all later entries that match their checksums. It
// changes no data.
func ReadSalvage(dir string, keys *atrest.Keyring, log *slog.Logger) (*Salvage, error) {
	s := &Salvage{Replayed: Replayed{State: state.New()}, config: Config{Dir: dir, Keys: keys, Logger: log}}
	if err := s.loadNewestSnapshot(); err != nil {
		return nil, fmt.Errorf("read %s: %w", dir, err)
	}
	entries, err := scanEntries(filepath.Join(dir, logFile), keys, s.Index)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", dir, err)
	}
	for _, index := range slices.Sorted(maps.Keys(entries)) {
		if err := s.apply(entries[index]); err != nil {
			return nil, fmt.Errorf("read %s: log entry %d: %w", dir, index, err)
		}
	}
	return s, nil
}

func (s *Salvage) loadNewestSnapshot() error {
	ids, err := listSnapshots(filepath.Join(s.config.Dir, snapshotDir))
	if err != nil || len(ids) == 0 {
		return err
	}
	files, err := openSnapshots(s.config)
	if err != nil {
		return err
	}
	for _, id := range ids {
		err := badblock.Mark(s.loadSnapshot(files, id), ErrCorrupt)
		if !errors.Is(err, ErrCorrupt) {
			return err
		}
	}
	return nil
}

// loadSnapshot loads a snapshot into the state. The error wraps ErrCorrupt if the snapshot's content is corrupt.
func (s *Salvage) loadSnapshot(files *encryptedSnapshots, id string) error {
	err := files.verify(id)
	if errors.Is(err, ErrCorrupt) && !files.hasIntactMeta(id) {
		return s.loadWithoutMeta(files, id)
	}
	if err != nil {
		return err
	}
	meta, content, err := files.Open(id)
	if err != nil {
		return err
	}
	defer content.Close() //nolint:errcheck // read only
	if err := s.State.Restore(content); err != nil {
		return err
	}
	s.Members = membersOf(meta.Configuration)
	s.startAtSnapshot(id)
	return nil
}

// loadWithoutMeta loads a snapshot whose metadata, which includes the checksum of the content, cannot be trusted.
func (s *Salvage) loadWithoutMeta(files *encryptedSnapshots, id string) error {
	f, err := os.Open(filepath.Join(files.dir, id, "state.bin"))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read only
	content, err := files.keys.Keys().NewReader(f)
	if err == nil {
		err = s.State.Restore(content)
	}
	if errors.Is(err, atrest.ErrUnknownKey) || errors.Is(err, state.ErrNewer) {
		return err
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	s.Unverified = filepath.Join(files.dir, id)
	s.startAtSnapshot(id)
	return nil
}

// startAtSnapshot takes the position in the log from a snapshot's ID, which has the form TERM-INDEX-MILLISECONDS.
func (s *Salvage) startAtSnapshot(id string) {
	parts := strings.Split(id, "-")
	s.term, _ = strconv.ParseUint(parts[0], 10, 64) // any term is safe for the only member of a new cluster
	s.Index, _ = indexOfSnapshot(id)
	if taken, err := strconv.ParseInt(parts[2], 10, 64); err == nil {
		s.Written = time.UnixMilli(taken)
	}
}

// scanEntries returns the entries after an index that match their checksums, by index. Free pages may hold entries that
// a later leader has overwritten, so the entry with the highest term wins.
func scanEntries(path string, keys *atrest.Keyring, after uint64) (map[uint64]*raft.Log, error) {
	var content bytes.Buffer
	if _, err := badblock.CopyFile(&content, path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	entries := map[uint64]*raft.Log{}
	err := collectEntries(entries, boltsum.Scan(content.Bytes()), keys, after)
	if err != nil {
		return nil, err
	}
	return entries, collectEntries(entries, carveEntries(content.Bytes()), keys, after)
}

// collectEntries adds the pairs that are intact entries after an index to the map.
func collectEntries(entries map[uint64]*raft.Log, pairs iter.Seq2[[]byte, []byte], keys *atrest.Keyring, after uint64) error {
	for key, value := range pairs {
		if len(key) != indexKeySize {
			continue
		}
		index := binary.BigEndian.Uint64(key)
		if index <= after {
			continue
		}
		text, err := keys.Keys().Open(value, key)
		if err != nil && keys == nil { // the entry is encrypted, and may well be intact
			return err
		}
		entry := new(raft.Log)
		if err != nil || decodeEntry(text, index, entry) != nil {
			continue
		}
		if other := entries[index]; other == nil || other.Term < entry.Term {
			entries[index] = entry
		}
	}
	return nil
}

// apply applies the next entry that was found.
func (s *Salvage) apply(entry *raft.Log) error {
	if entry.Term < s.term { // a later leader has deleted the entry
		return nil
	}
	if entry.Index > s.Index+1 {
		s.Gaps = append(s.Gaps, Gap{s.Index + 1, entry.Index - 1})
	}
	s.advance(entry)
	if entry.Type == raft.LogConfiguration {
		s.Members = membersOf(raft.DecodeConfiguration(entry.Data))
	}
	if entry.Type != raft.LogCommand {
		return nil
	}
	env, err := state.Decode(entry.Data)
	if err != nil {
		return err
	}
	if len(s.Gaps) == 0 || s.isSafeAfterGap(env.Number) {
		s.State.Apply(entry.Index, env)
	}
	return nil
}

// isSafeAfterGap reports whether a command may be applied although earlier entries are lost. Most commands check their
// own preconditions.
func (s *Salvage) isSafeAfterGap(command wire.Number) bool {
	switch command {
	case wire.CmdSealAttempts, wire.CmdSealJournal:
		// A seal drops records by position, and a lost entry shifts the positions. The seal could therefore drop
		// records that its segment lacks. Without the seal, the leader seals the records again.
		return false
	case wire.CmdPutToken:
		// A token is useless without its certificate authority, and would keep the leader from creating a first token.
		return len(s.State.Read().Authorities(nil)) > 0
	default:
		return true
	}
}

// indexMargin is the number of log indexes that a salvage skips. Lost entries may have used indexes beyond all that are
// known, and fencing tokens and the audit trail need indexes that never repeat.
const indexMargin = 1 << 20

// Replace replaces the directory's content with a new cluster that has the salvaged state and self as its only member.
// usedIndex is the highest log index that other files refer to. The caller must keep a copy of the directory first.
//
// The snapshot is written before the log is replaced, so the salvage can be repeated after a crash.
func (s *Salvage) Replace(self Peer, usedIndex uint64) error {
	dir := s.config.Dir
	name := []byte(rand.Text())
	index := max(s.Index, usedIndex) + indexMargin
	term := max(s.term, 1)
	if err := s.renameIntactLog(name); err != nil {
		return fmt.Errorf("recover: store the cluster's identity: %w", err)
	}
	if err := s.writeSnapshot(self, index, term); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	err := writeEmptyLog(dir, s.config.Keys, func(empty *store) error {
		return errors.Join(
			empty.Set([]byte(keyCluster), name),
			empty.SetUint64([]byte(keyTerm), term),
			empty.SetUint64([]byte(keyCompacted), index), // otherwise, earlier erasures would clean the disk again
		)
	})
	if err != nil {
		return fmt.Errorf("recover: replace the log: %w", err)
	}
	return removeSnapshots(dir, index)
}

// renameIntactLog stores the cluster's new name if only a snapshot is corrupt. Such a log opens as soon as the new
// snapshot exists, and a single voter with the old name could overwrite the old members' logs.
func (s *Salvage) renameIntactLog(name []byte) error {
	err := verifyLog(s.config.Dir, true)
	if errors.Is(err, ErrCorrupt) {
		return nil
	}
	if err != nil {
		return err
	}
	log, err := openStore(filepath.Join(s.config.Dir, logFile), s.config.Keys)
	if err != nil {
		return err
	}
	return errors.Join(log.Set([]byte(keyCluster), name), log.Close())
}

func (s *Salvage) writeSnapshot(self Peer, index, term uint64) error {
	if err := durable.MakeDir(filepath.Join(s.config.Dir, snapshotDir)); err != nil {
		return err
	}
	files, err := openSnapshots(s.config)
	if err != nil {
		return err
	}
	_, transport := raft.NewInmemTransport(raft.ServerAddress(self.Addr))
	sink, err := files.Create(raft.SnapshotVersionMax, index, term, votersOf([]Peer{self}), 1, transport)
	if err != nil {
		return err
	}
	return snapshot{view: s.State.Read(), replay: new(replay)}.Persist(sink)
}

// hasIntactMeta reports whether a snapshot's metadata matches its checksum. For a snapshot without that checksum, it
// reports whether the metadata can be parsed.
func (s *encryptedSnapshots) hasIntactMeta(id string) bool {
	stored, err := os.ReadFile(filepath.Join(s.dir, id, metaChecksumFile))
	if err != nil {
		text, err := os.ReadFile(filepath.Join(s.dir, id, metaFile))
		return err == nil && json.Valid(text)
	}
	sum, err := s.metaChecksum(id)
	return err == nil && bytes.Equal(stored, sum)
}
