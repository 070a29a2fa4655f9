package attempts

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

// index finds sealed attempts by student and by id. It can always be rebuilt from the segments. It
// may have attempts that the state does not call sealed yet, but none that the log does not have.
// Its methods may be called from many goroutines; reads see a consistent state.
type index interface {
	// through returns the Seq of the last attempt in the index; 0 if it is empty.
	through() (uint64, error)
	// add adds attempts in the order of the log. It skips those that the index has already, and
	// fails if there is a gap. Attempts without a student, who is forgotten, only count for through.
	add(attempts []wire.Attempt) error
	// seqOf returns the Seq of the newest attempt with a wire.AttemptKey.
	seqOf(student, key string) (seq uint64, ok bool, err error)
	// last returns how many entries of a student are in the index, what they came to, and through, all of
	// the same moment.
	last(student string) (count uint64, p progress, through uint64, err error)
	// position returns how many of a student's entries have a lower Seq than the given one.
	position(student string, seq uint64) (uint64, error)
	// window calls visit with a student's entries at the positions from ≤ position < to, counted among those of
	// the student. visit must not use the index.
	window(student string, from, to uint64, visit func(entry)) error
	// maskWith makes students find their students by the masks of a key, see access.MaskStudent.
	maskWith(key []byte) error
	// students returns up to limit students whose masks follow one, in their order, and the Seq of the
	// last attempt in the index at that moment.
	students(after []byte, limit int) (found []maskedStudent, through uint64, err error)
	// lostCount returns what setLostCount has stored: wire.AttemptLog.Lost at the time of the last rebuild.
	lostCount() (uint64, error)
	setLostCount(n uint64) error
	// reset removes all attempts.
	reset() error
	// begin returns an empty index that is to take the place of this one by swap. The caller closes it.
	begin() (index, error)
	// swap exchanges the content with that of an index from begin. Once that is closed, nothing is left of what
	// only this one had, on the disk either.
	swap(next index) error
	close() error
}

// openIndex opens the index in the folder dir, or creates one in memory if dir is empty. A damaged
// file is replaced by an empty index. With keys the file is encrypted.
func openIndex(dir string, keys *atrest.Keyring) (index, error) {
	if dir == "" {
		return newMemoryIndex(), nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("create the index directory: %w", err)
	}
	old, name := []string{"attempts.db", "attempts-2.db", "attempts-3.db", "attempts-encrypted-1.db", "attempts-encrypted-2.db"}, indexFile
	if keys != nil {
		old, name = append(old, indexFile), encryptedIndexFile
	}
	path := filepath.Join(dir, name)
	old = append(old, indexFile+newSuffix, encryptedIndexFile+newSuffix)
	if err := removeOldIndexes(dir, old); err != nil {
		return nil, err
	}
	found, err := openFileIndex(path, keys)
	if err == nil {
		return found, nil
	}
	if _, is := err.(*damageError); !is { //nolint:errorlint // made by openFileIndex, unwrapped
		return nil, err
	}
	// Nothing is lost: updateIndex fills the new file from the segments.
	if err := os.Remove(path); err != nil {
		return nil, fmt.Errorf("remove a corrupt index: %w", err)
	}
	return openFileIndex(path, keys)
}

// Names of the index. The number is the version of the file's format: a release that does not know
// the format makes an index of its own.
const (
	indexFile          = "attempts-4.db"
	encryptedIndexFile = "attempts-encrypted-3.db"
)

// removeOldIndexes removes indexes of other formats, and those that a killed process has begun.
func removeOldIndexes(dir string, names []string) error {
	for _, name := range names {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("cannot remove an attempt index that has an outdated format: %w", err)
		}
	}
	return nil
}

// missingAttempts returns the error for attempts that should be in the index and are not.
func missingAttempts(from, to uint64) error {
	return fmt.Errorf("the attempt index is missing some of a student's attempts from %d to %d", from, to)
}

// gapError returns the error for an attempt that does not follow the last one in the index.
func gapError(through, seq uint64) error {
	return fmt.Errorf("the attempt index ends at %d, so attempt %d cannot be appended", through, seq)
}
