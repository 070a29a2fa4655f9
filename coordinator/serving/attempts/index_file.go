package attempts

import (
	"bytes"
	"crypto/rand"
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
	path string

	// Holding either lock is enough to read db, guard and layout, because swap holds both locks to change them.
	writing   sync.Mutex
	replacing sync.RWMutex
	db        *bolt.DB
	guard     *boltsum.Guard // runs all transactions, so that every page is verified when it is read
	layout    *chunkLayout
}

// studentEnd is the number of a student's entries and the progress after the last entry.
type studentEnd struct {
	count uint64
	progress
	// newest holds the last entries, if the index had to decode them anyway. It may be empty, and must not be changed.
	newest []entry
}

// bucketMeta and its keys describe the whole file.
const (
	bucketMeta     = "meta"
	keyThrough     = "through"     // Seq up to which the file has all attempts
	keyCipher      = "key"         // secret of the indexCipher, encrypted
	keyMask        = "mask"        // mask key, encrypted by the indexCipher
	keyProvisional = "provisional" // present if the mask key is provisional; see chunkLayout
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
	db, err := openVerified(path)
	if err != nil {
		return nil, err
	}
	db.AllocSize = growthStep

	f := &fileIndex{path: path, keys: keys, db: db}
	if err := f.initialize(format); err != nil {
		err = errors.Join(fmt.Errorf("initialize %s: %w", path, err), db.Close())
		return nil, markCorruption(err, atrest.ErrUnknownKey, atrest.ErrCorrupt, boltsum.ErrCorrupt)
	}
	return f, nil
}

// openVerified checks the integrity of a bbolt file and opens it.
func openVerified(path string) (*bolt.DB, error) {
	if err := boltsum.Verify(path); err != nil {
		return nil, markCorruption(err, boltsum.ErrCorrupt)
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: lockTimeout})
	if err != nil {
		err = fmt.Errorf("open %s: %w", path, err)
		return nil, markCorruption(err, bolterrors.ErrInvalid, bolterrors.ErrVersionMismatch, bolterrors.ErrChecksum)
	}
	return db, nil
}

// markCorruption wraps err in a *corruptionError if it matches one of the causes. Otherwise it returns err.
func markCorruption(err error, causes ...error) error {
	for _, cause := range causes {
		if errors.Is(err, cause) {
			return &corruptionError{err}
		}
	}
	return err
}

// initialize sets f.layout and f.guard. It gives a new file the given format. It also brings bucketSummaries up to date.
func (f *fileIndex) initialize(format []byte) error {
	err := boltsum.Update(f.db, func(tx *boltsum.Tx) (err error) {
		f.layout, err = openLayout(tx, f.keys, format)
		if err != nil {
			return err
		}
		if err := f.layout.restoreSummaries(tx); err != nil {
			return err
		}
		return markSummarized(tx)
	})
	if err != nil {
		return err
	}
	f.guard, err = boltsum.NewGuard(f.db)
	return err
}

// openLayout returns the layout of a file. It initializes a new file in the given format.
func openLayout(tx *boltsum.Tx, keys *atrest.Keyring, format []byte) (*chunkLayout, error) {
	meta, err := tx.CreateBucketIfNotExists([]byte(bucketMeta))
	if err != nil {
		return nil, err
	}
	var cipher *indexCipher
	if keys != nil {
		cipher, err = openIndexCipher(tx, keys.Keys())
		if err != nil {
			return nil, err
		}
	}

	if tx.Bucket([]byte(bucketHeads)) == nil {
		return createLayout(tx, cipher, format)
	}
	metaKey := []byte(keyMask)
	maskKey, err := cipher.open(metaKey, meta.Get(metaKey))
	return &chunkLayout{cipher: cipher, key: bytes.Clone(maskKey), isProvisional: meta.Get([]byte(keyProvisional)) != nil}, err
}

// createLayout initializes a new file. Without a format it chooses a random mask key, so that the masks in an encrypted
// file never reveal students.
func createLayout(tx *boltsum.Tx, cipher *indexCipher, format []byte) (*chunkLayout, error) {
	x := &chunkLayout{cipher: cipher, key: format, isProvisional: format == nil}
	if x.isProvisional {
		x.key = []byte(rand.Text())
		if err := tx.Put(bucketMeta, []byte(keyProvisional), []byte{1}); err != nil {
			return nil, err
		}
	}
	metaKey := []byte(keyMask)
	if err := tx.Put(bucketMeta, metaKey, cipher.seal(metaKey, x.key)); err != nil {
		return nil, err
	}
	return x, createBuckets(tx.Tx, bucketHeads, bucketChunks)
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

// explainCorruption wraps a corruption error together with an API error that asks the client to retry. It returns any
// other error, including nil, unchanged.
func explainCorruption(err error) error {
	if !isCorruption(err) {
		return err
	}
	retryErr := apiError(wire.CodeNoLeader, "the coordinator is rebuilding its corrupt attempt index; retry later")
	return fmt.Errorf("%w (%w)", retryErr, err)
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

// decodeNumber decodes the 8-byte big-endian number at the start of b. It returns 0 if b is too short, so a missing
// value reads as 0.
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

// add implements index. It skips the attempts that are already indexed, and fails without writing if the rest have a
// gap.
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
		previous := through + uint64(k)
		if attempts[k].Seq != previous+1 {
			return gapError(previous, attempts[k].Seq)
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

// last implements index. After an add that is unfinished, a student's last entry may be beyond keyThrough, so the
// result through is the greater of the two Seqs.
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

func (f *fileIndex) window(student string, from, to uint64, visit func(*entry)) error {
	return f.view(func(tx *boltsum.Snapshot) error { return f.layout.window(tx, student, from, to, visit) })
}

func (f *fileIndex) maskWith(key []byte) error {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	return f.layout.maskWith(key)
}

func (f *fileIndex) students(after []byte, limit int) (found []maskedStudent, through uint64, err error) {
	err = f.view(func(tx *boltsum.Snapshot) (err error) {
		through = readThrough(tx)
		found, err = f.layout.students(tx, after, limit)
		return err
	})
	return found, through, err
}

func (f *fileIndex) idsOf(page []maskedStudent) ([]string, error) {
	ids := make([]string, len(page))
	err := f.view(func(tx *boltsum.Snapshot) (err error) {
		for k, s := range page {
			ids[k], err = f.layout.idOf(tx, s.mask)
			if err != nil {
				return err
			}
		}
		return nil
	})
	return ids, err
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
	if f.layout.isProvisional {
		return nil
	}
	return f.layout.key
}

func (f *fileIndex) close() error {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	return f.db.Close()
}
