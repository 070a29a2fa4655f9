package attempts

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"cohort/coordinator/cluster/boltsum"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

// fileIndex is an index in a bbolt file. Once the file is in use, every transaction is synced to disk, so that a power
// cut does not corrupt the file.
type fileIndex struct {
	keys *atrest.Keyring

	// Holding either lock is enough to read path, db, guard and layout, because swap holds both locks to change them.
	writing   sync.Mutex
	replacing sync.RWMutex
	path      string
	db        *bolt.DB
	guard     *boltsum.Guard // runs all transactions, so that every page is verified when it is read
	layout    layout
}

// layout arranges the attempts in the buckets of a file. Its methods behave like those of index, except where noted.
type layout interface {
	layoutReader
	// add stores a non-empty list of attempts, and advances the Seq stored under keyThrough. The first attempt must
	// directly follow that Seq.
	add(db *boltsum.Guard, attempts []wire.Attempt) error
	maskWith(db *boltsum.Guard, key []byte) error
	students(tx *boltsum.Snapshot, after []byte, limit int) ([]maskedStudent, error)
	seqsOf(tx *boltsum.Snapshot, mask []byte) ([]uint64, error)
}

// layoutReader reads the entries of one student.
type layoutReader interface {
	// seqOf returns 0 if no attempt has the key.
	seqOf(tx *boltsum.Snapshot, student, key string) (uint64, error)
	// last returns the count and summary of the student's entries, and the Seq of the last entry. It may return 0 for
	// seq if the layout never stores entries beyond the Seq under keyThrough.
	last(tx *boltsum.Snapshot, student string) (end studentEnd, seq uint64, err error)
	position(tx *boltsum.Snapshot, student string, seq uint64) (uint64, error)
	window(tx *boltsum.Snapshot, student string, from, to uint64, visit func(entry)) error
}

// studentEnd is the number of a student's entries and the progress after the last entry.
type studentEnd struct {
	count uint64
	progress
	// newest holds the last entries, if the index had to decode them anyway. It may be empty, and must not be changed.
	newest []entry
}

// bucketMeta and its keys are common to all layouts.
const (
	bucketMeta = "meta"
	keyThrough = "through" // Seq up to which the file has all attempts
	keyCipher  = "key"     // secret of the indexCipher, encrypted
	keyMask    = "mask"    // mask key, encrypted by the indexCipher
)

// growthStep is how many bytes the file grows by at a time.
const growthStep = 1 << 20

// lockTimeout is how long to wait for another process that has locked the file.
const lockTimeout = time.Second

// corruptionError means that a file is not a valid index.
type corruptionError struct{ err error }

func (e *corruptionError) Error() string { return e.err.Error() }

// openFileIndex opens an index file, or creates it in the given format (see index.format). It returns a *corruptionError if
// the file is corrupt or its encryption keys are lost.
func openFileIndex(path string, keys *atrest.Keyring, format []byte) (*fileIndex, error) {
	if err := boltsum.Verify(path); errors.Is(err, boltsum.ErrCorrupt) {
		return nil, &corruptionError{err}
	} else if err != nil {
		return nil, err
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: lockTimeout})
	if err != nil {
		err = fmt.Errorf("open %s: %w", path, err)
		for _, corruption := range []error{bolterrors.ErrInvalid, bolterrors.ErrVersionMismatch, bolterrors.ErrChecksum} {
			if errors.Is(err, corruption) {
				return nil, &corruptionError{err}
			}
		}
		return nil, err
	}
	db.AllocSize = growthStep
	f := &fileIndex{path: path, keys: keys, db: db}
	err = boltsum.Update(db, func(tx *boltsum.Tx) (err error) {
		f.layout, err = openLayout(tx, keys, format)
		if chunks, ok := f.layout.(*chunkLayout); ok && err == nil {
			return errors.Join(chunks.restoreSummaries(tx), markSummarized(tx))
		}
		return err
	})
	if err == nil {
		f.guard, err = boltsum.NewGuard(db)
	}
	if err != nil {
		err = errors.Join(fmt.Errorf("initialize %s: %w", path, err), db.Close())
		if errors.Is(err, atrest.ErrUnknownKey) || errors.Is(err, atrest.ErrCorrupt) || errors.Is(err, errCorruptIndex) {
			return nil, &corruptionError{err}
		}
		return nil, err
	}
	return f, nil
}

// openLayout returns the layout of a file. It initializes a new file in the given format.
func openLayout(tx *boltsum.Tx, keys *atrest.Keyring, format []byte) (layout, error) {
	meta, err := tx.CreateBucketIfNotExists([]byte(bucketMeta))
	if err != nil {
		return nil, err
	}
	var cipher *indexCipher
	if keys != nil {
		if cipher, err = openIndexCipher(tx, keys.Keys()); err != nil {
			return nil, err
		}
	}
	at := []byte(keyMask)
	switch {
	case tx.Bucket([]byte(bucketHeads)) != nil:
		key, err := cipher.open(at, meta.Get(at))
		return &chunkLayout{cipher, bytes.Clone(key)}, err
	case format != nil:
		return &chunkLayout{cipher, format}, errors.Join(tx.Put(bucketMeta, at, cipher.seal(at, format)), createBuckets(tx.Tx, bucketHeads, bucketChunks))
	}
	return &rowLayout{cipher}, createBuckets(tx.Tx, bucketIDs, bucketAttempts, bucketStudents)
}

func (f *fileIndex) view(read func(*boltsum.Snapshot) error) error {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	return explainCorruption(f.guard.View(read))
}

// update runs a write transaction. The caller holds f.writing.
func (f *fileIndex) update(write func(*boltsum.Tx) error) error {
	return explainCorruption(updateWithSummaries(f.guard, write))
}

// isCorruption reports whether an error from an index means that the index must be rebuilt. Such an index fails every
// call until it is replaced.
func isCorruption(err error) bool { return errors.Is(err, boltsum.ErrCorrupt) }

// explainCorruption adds an API error that asks the client to retry, if err is a corruption.
func explainCorruption(err error) error {
	if !isCorruption(err) {
		return err
	}
	return fmt.Errorf("%w (%w)", apiError(wire.CodeNoLeader, "the coordinator is rebuilding its corrupt attempt index; retry later"), err)
}

// createBuckets creates the named buckets unless they exist.
func createBuckets(tx *bolt.Tx, names ...string) error {
	for _, name := range names {
		if _, err := tx.CreateBucketIfNotExists([]byte(name)); err != nil {
			return err
		}
	}
	return nil
}

// keyAfter returns the smallest key that is greater than key.
func keyAfter(key []byte) []byte { return append(slices.Clip(key), 0) }

func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func decodeNumber(b []byte) uint64 {
	if len(b) < 8 {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

func readThrough(tx *boltsum.Snapshot) uint64 {
	return decodeNumber(tx.Get(bucketMeta, []byte(keyThrough)))
}

func writeThrough(tx *boltsum.Tx, seq uint64) error {
	return tx.Put(bucketMeta, []byte(keyThrough), encodeNumber(seq))
}

func (f *fileIndex) through() (n uint64, err error) {
	err = f.view(func(tx *boltsum.Snapshot) error {
		n = readThrough(tx)
		return nil
	})
	return n, err
}

func (f *fileIndex) add(attempts []wire.Attempt) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	through, err := f.through()
	if err != nil {
		return err
	}
	for len(attempts) > 0 && attempts[0].Seq <= through {
		attempts = attempts[1:]
	}
	if len(attempts) == 0 {
		return nil
	}
	for k := range attempts {
		if before := through + uint64(k); attempts[k].Seq != before+1 {
			return gapError(before, attempts[k].Seq)
		}
	}
	return explainCorruption(f.layout.add(f.guard, attempts))
}

func (f *fileIndex) seqOf(student, key string) (seq uint64, ok bool, err error) {
	err = f.view(func(tx *boltsum.Snapshot) (err error) {
		seq, err = f.layout.seqOf(tx, student, key)
		return err
	})
	return seq, seq != 0, err
}

func (f *fileIndex) last(student string) (end studentEnd, through uint64, err error) {
	err = f.view(func(tx *boltsum.Snapshot) (err error) {
		end, through, err = f.layout.last(tx, student)
		through = max(through, readThrough(tx))
		return err
	})
	return end, through, err
}

func (f *fileIndex) position(student string, seq uint64) (position uint64, err error) {
	err = f.view(func(tx *boltsum.Snapshot) (err error) {
		position, err = f.layout.position(tx, student, seq)
		return err
	})
	return position, err
}

func (f *fileIndex) window(student string, from, to uint64, visit func(entry)) error {
	return f.view(func(tx *boltsum.Snapshot) error { return f.layout.window(tx, student, from, to, visit) })
}

func (f *fileIndex) maskWith(key []byte) error {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	return explainCorruption(f.layout.maskWith(f.guard, key))
}

func (f *fileIndex) students(after []byte, limit int) (found []maskedStudent, through uint64, err error) {
	err = f.view(func(tx *boltsum.Snapshot) (err error) {
		through = readThrough(tx)
		found, err = f.layout.students(tx, after, limit)
		return err
	})
	return found, through, err
}

func (f *fileIndex) seqsOf(mask []byte) (seqs []uint64, err error) {
	err = f.view(func(tx *boltsum.Snapshot) (err error) {
		seqs, err = f.layout.seqsOf(tx, mask)
		return err
	})
	return seqs, err
}

func (f *fileIndex) format() []byte {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	if chunks, ok := f.layout.(*chunkLayout); ok {
		return chunks.key
	}
	return nil
}

func (f *fileIndex) close() error {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	return f.db.Close()
}
