package attempts

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"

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
	// last returns the number of a student's entries in the index, and their progress. These are all of the student's entries up to
	// the Seq through, which is at least the result of the method through.
	last(student string) (count uint64, p progress, through uint64, err error)
	// position returns how many of a student's entries have a lower Seq than the given one.
	position(student string, seq uint64) (uint64, error)
	// window calls visit with a student's entries at the positions from ≤ position < to, counted among those of
	// the student. visit must not use the index.
	window(student string, from, to uint64, visit func(entry)) error
	// maskWith makes students find their students by the masks of a key, see access.MaskStudent.
	maskWith(key []byte) error
	// students returns up to limit students whose masks follow after, in order, and the result of through at that moment.
	students(after []byte, limit int) (found []maskedStudent, through uint64, err error)
	// seqsOf returns the Seq of each entry of the student with a mask.
	seqsOf(mask []byte) ([]uint64, error)
	// forget removes students by their masks under a key, and leaves none of their bytes in the file. It returns
	// errOtherMaskKey if the index must be rebuilt instead.
	forget(key []byte, masks [][]byte) error
	// lostCount returns what setLostCount has stored: wire.AttemptLog.Lost at the time of the last rebuild.
	lostCount() (uint64, error)
	setLostCount(n uint64) error
	// format returns the key of the masks if the index has the chunkLayout, and nil otherwise.
	format() []byte
	// begin returns an empty index in a format, which is to replace this index by swap. suffix ends the name of its temporary
	// file. The caller closes it.
	begin(format []byte, suffix string) (index, error)
	// swap exchanges the content with that of an index from begin. Once that is closed, nothing is left of what
	// only this one had, on the disk either.
	swap(next index) error
	close() error
}

// maskedStudent is a student in a list that has masks instead of ids.
type maskedStudent struct {
	mask  []byte
	count uint64 // attempts
	last  int64  // time of the last one, Unix microseconds
	seq   uint64 // of the last entry; 0 if that cannot be above the through of the index
}

func compareMasks(a, b maskedStudent) int { return bytes.Compare(a.mask, b.mask) }

// openIndex opens the index in the directory dir, or creates one in memory if dir is empty. A corrupt
// file is replaced by an empty index. With keys the file is encrypted.
func openIndex(dir string, keys *atrest.Keyring) (index, error) {
	if dir == "" {
		return newMemoryIndex(), nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("create the index directory: %w", err)
	}
	path, err := chooseIndexFile(dir, keys != nil)
	if err != nil {
		return nil, err
	}
	found, err := openFileIndex(path, keys, nil)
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
	return openFileIndex(filepath.Join(dir, indexName(keys != nil, false)), keys, nil)
}

// indexName returns the name of the index file. The number in it is the version of the format: a release that does not know a
// format builds an index of its own.
func indexName(encrypted, chunked bool) string {
	switch {
	case encrypted && chunked:
		return "attempts-encrypted-4.db"
	case encrypted:
		return "attempts-encrypted-3.db"
	case chunked:
		return "attempts-5.db"
	}
	return "attempts-4.db"
}

// chooseIndexFile returns the path of the index, and removes all other index files. If both layouts are present, rowLayout wins:
// the previous release may have run since the other file was written, and may have erased students.
func chooseIndexFile(dir string, encrypted bool) (string, error) {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
	chosen := indexName(encrypted, !exists(indexName(encrypted, false)) && exists(indexName(encrypted, true)))
	files, err := os.ReadDir(dir)
	if err != nil {
		return "", fmt.Errorf("list the index directory: %w", err)
	}
	for _, file := range files {
		if name := file.Name(); name != chosen && strings.HasPrefix(name, "attempts") && strings.Contains(name, ".db") {
			if err := os.Remove(filepath.Join(dir, name)); err != nil {
				return "", fmt.Errorf("remove an outdated attempt index: %w", err)
			}
		}
	}
	return filepath.Join(dir, chosen), nil
}

// missingAttempts returns the error for attempts that should be in the index and are not.
func missingAttempts(from, to uint64) error {
	return fmt.Errorf("the attempt index is missing some of a student's attempts from %d to %d", from, to)
}

// gapError returns the error for an attempt that does not follow the last one in the index.
func gapError(through, seq uint64) error {
	return fmt.Errorf("the attempt index ends at %d, so attempt %d cannot be appended", through, seq)
}
