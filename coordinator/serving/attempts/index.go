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

// index finds sealed attempts by student and by ID. It can always be rebuilt from the segments. It may contain attempts
// that the state does not list as sealed yet, but never attempts that are not in the log. It is safe for concurrent
// use, and each read sees a consistent state.
type index interface {
	// through returns the Seq of the last attempt in the index, or 0 if the index is empty.
	through() (uint64, error)
	// add adds attempts in log order. It skips attempts that are already indexed, and fails if there is a gap. An
	// erased attempt is not stored, but still counts as indexed.
	add(attempts []wire.Attempt) error
	// seqOf returns the Seq of the student's newest attempt with the given wire.AttemptKey. ok is false if there is none.
	seqOf(student, key string) (seq uint64, ok bool, err error)
	// last returns the end of a student's indexed entries. through is a Seq up to which the index has all of this
	// student's entries; it may exceed the Seq up to which the whole index is complete.
	last(student string) (end studentEnd, through uint64, err error)
	// position returns the number of a student's entries whose Seq is lower than seq.
	position(student string, seq uint64) (uint64, error)
	// window calls visit for each of a student's entries at the positions [from, to). visit must not use the index,
	// or keep or change the entry.
	window(student string, from, to uint64, visit func(*entry)) error
	// maskWith sets the key for masking student IDs in the methods students and seqsOf. See access.MaskStudent.
	maskWith(key []byte) error
	// students returns up to limit students whose masked IDs are greater than after, in ascending order. It also
	// returns the Seq of the last indexed attempt, read in the same snapshot.
	students(after []byte, limit int) (found []maskedStudent, through uint64, err error)
	// idsOf returns the unmasked ID of each student in a result of students, or "" if the student has been removed since.
	idsOf(page []maskedStudent) ([]string, error)
	// seqsOf returns the Seq of each entry of the student with the given mask.
	seqsOf(mask []byte) ([]uint64, error)
	// forget removes the students with the given masks, which were computed with key. None of their data remains in the
	// file. It returns errOtherMaskKey if the index must be rebuilt instead.
	forget(key []byte, masks [][]byte) error
	// lostCount returns the value that setLostCount stored, which is wire.AttemptLog.Lost at the time of the last
	// rebuild.
	lostCount() (uint64, error)
	setLostCount(n uint64) error
	// format identifies the index's format. It is the audit key with which a file masks student IDs. It is nil in
	// memory, and for a file that was created before the cluster had that key.
	format() []byte
	// begin returns an empty index in the given format, which can later replace this index through swap. suffix is
	// appended to the name of its temporary file. The caller must close the new index.
	begin(format []byte, suffix string) (index, error)
	// swap exchanges the contents of this index and of an index that begin returned. Closing next afterwards deletes
	// the old contents, including their file.
	swap(next index) error
	close() error
}

// maskedStudent is an entry of the student list. The student is identified by a masked ID.
type maskedStudent struct {
	mask  []byte
	count uint64 // number of attempts, excluding corrections
	last  int64  // time of the newest attempt, in Unix microseconds
	seq   uint64 // Seq of the student's last entry; may be 0 if that Seq is at most the result of index.through
}

func compareMasks(a, b maskedStudent) int { return bytes.Compare(a.mask, b.mask) }

// openIndex opens the index in dir, or creates an in-memory index if dir is empty. It replaces a corrupt file with an
// empty index. If keys is not nil, the file is encrypted.
func openIndex(dir string, keys *atrest.Keyring) (index, error) {
	if dir == "" {
		return newMemoryIndex(), nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("create the index directory: %w", err)
	}
	name := indexName(keys != nil)
	if err := removeOtherIndexFiles(dir, name); err != nil {
		return nil, err
	}
	path := filepath.Join(dir, name)
	opened, err := openFileIndex(path, keys, nil)
	if err == nil {
		return opened, nil
	}
	if _, isCorrupt := err.(*corruptionError); !isCorrupt { //nolint:errorlint // openFileIndex does not wrap it
		return nil, err
	}
	// Nothing is lost: updateIndex fills the new file from the segments.
	if err := os.Remove(path); err != nil {
		return nil, fmt.Errorf("remove a corrupt index: %w", err)
	}
	return openFileIndex(path, keys, nil)
}

// indexName returns the name of the index file. The name includes the format version, so a release that does not know
// the format builds its own index.
func indexName(encrypted bool) string {
	if encrypted {
		return "attempts-encrypted-4.db"
	}
	return "attempts-5.db"
}

// removeOtherIndexFiles removes temporary index files and the files of other formats, because erasures would miss them.
func removeOtherIndexFiles(dir, kept string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("list the index directory: %w", err)
	}
	for _, file := range files {
		name := file.Name()
		isIndexFile := strings.HasPrefix(name, "attempts") && strings.Contains(name, ".db")
		if !isIndexFile || name == kept {
			continue
		}
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("remove an outdated attempt index: %w", err)
		}
	}
	return nil
}

// missingAttemptsError returns the error for attempts that should be in the index and are not.
func missingAttemptsError(from, to uint64) error {
	return fmt.Errorf("the attempt index is missing some of a student's attempts between positions %d and %d", from, to)
}

// gapError returns the error for an attempt that does not directly follow the last indexed attempt.
func gapError(through, seq uint64) error {
	return fmt.Errorf("the attempt index ends at sequence number %d, so appending attempt %d would leave a gap", through, seq)
}
