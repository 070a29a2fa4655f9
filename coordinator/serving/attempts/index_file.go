package attempts

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/atrest"
)

// fileIndex is an index in a bbolt file. Each segment is added in one transaction, which is synced
// to disk, so that a power cut does not damage the file.
type fileIndex struct {
	path string
	keys *atrest.Keyring

	replacing sync.RWMutex // held for writing by swap, and for reading while the fields below are used
	db        *bolt.DB
	cipher    *indexCipher // nil: the file is plain
}

// Buckets of the file, with their keys and values. Keys are parts one after another, numbers are 8
// bytes, big-endian. In an encrypted file indexCipher replaces the student, the id and the values of
// bucketAttempts. A change of the format needs other names of the files.
const (
	bucketMeta     = "meta"     // "through" → Seq, "key" → that of indexCipher, encrypted, "mask" → key of the masks
	bucketIDs      = "ids"      // student, 0, wire.AttemptKey → Seq
	bucketAttempts = "attempts" // student, 0, position → numbers, see encodeEntry, 1 if correct or else 0, skill, 0, item, 0, submission[, 0, model, 0, course]
	bucketStudents = "students" // mask → number of attempts, time of the last one, student
)

const (
	keyThrough = "through"
	keyCipher  = "key"
	keyMask    = "mask"
)

// lockTimeout is how long to wait for another process that has locked the file.
const lockTimeout = time.Second

// damageError means that a file is not a valid index.
type damageError struct{ err error }

func (e *damageError) Error() string { return e.err.Error() }

// openFileIndex opens an index file, and creates it if there is none. It returns a *damageError if
// the file exists but is not a valid database, or was encrypted with keys that are lost.
func openFileIndex(path string, keys *atrest.Keyring) (*fileIndex, error) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: lockTimeout})
	if err != nil {
		err = fmt.Errorf("open %s: %w", path, err)
		for _, damage := range []error{bolterrors.ErrInvalid, bolterrors.ErrVersionMismatch, bolterrors.ErrChecksum} {
			if errors.Is(err, damage) {
				return nil, &damageError{err}
			}
		}
		return nil, err
	}
	f := &fileIndex{path: path, keys: keys, db: db}
	err = db.Update(func(tx *bolt.Tx) error {
		if err := createBuckets(tx); err != nil || keys == nil {
			return err
		}
		f.cipher, err = openIndexCipher(tx.Bucket([]byte(bucketMeta)), keys.Keys())
		return err
	})
	if err != nil {
		err = errors.Join(fmt.Errorf("make %s: %w", path, err), db.Close())
		if errors.Is(err, atrest.ErrUnknownKey) || errors.Is(err, atrest.ErrDamaged) {
			return nil, &damageError{err}
		}
		return nil, err
	}
	return f, nil
}

func (f *fileIndex) view(read func(*bolt.Tx) error) error {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	return f.db.View(read)
}

func (f *fileIndex) update(write func(*bolt.Tx) error) error {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	return f.db.Update(write)
}

// createBuckets creates the buckets that are missing.
func createBuckets(tx *bolt.Tx) error {
	var faults []error
	for _, name := range []string{bucketMeta, bucketIDs, bucketAttempts, bucketStudents} {
		_, err := tx.CreateBucketIfNotExists([]byte(name))
		faults = append(faults, err)
	}
	return errors.Join(faults...)
}

func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func decodeNumber(b []byte) uint64 {
	if len(b) < 8 {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

// placeKey returns a key of bucketAttempts. Prefix is what indexCipher.student returns.
func placeKey(prefix []byte, place uint64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clip(prefix), place)
}

func readThrough(tx *bolt.Tx) uint64 {
	return decodeNumber(tx.Bucket([]byte(bucketMeta)).Get([]byte(keyThrough)))
}

func (f *fileIndex) through() (n uint64, err error) {
	err = f.view(func(tx *bolt.Tx) error {
		n = readThrough(tx)
		return nil
	})
	return n, err
}

func (f *fileIndex) add(attempts []wire.Attempt) error {
	return f.update(func(tx *bolt.Tx) error {
		ids, places := tx.Bucket([]byte(bucketIDs)), tx.Bucket([]byte(bucketAttempts))
		through, students, c := readThrough(tx), map[string]studentEnd{}, f.cipher
		for _, a := range attempts {
			if a.Seq <= through {
				continue
			}
			if a.Seq != through+1 {
				return gapError(through, a.Seq)
			}
			through = a.Seq
			if a.Student == "" {
				continue
			}
			student := c.student(a.Student)
			end, ok := students[a.Student]
			if !ok {
				var err error
				if end, err = f.endInFile(tx, student); err != nil {
					return err
				}
			}
			e, at := entryOf(&a, end.progress), placeKey(student, end.count)
			students[a.Student] = studentEnd{end.count + 1, e.progress}
			if err := errors.Join(ids.Put(c.id(student, a.Key()), encodeNumber(a.Seq)), places.Put(at, c.seal(at, encodeEntry(&e)))); err != nil {
				return err
			}
		}
		for student, end := range students {
			if err := f.putStudent(tx, indexedStudent{student, end.count - end.Corrections, end.Newest}); err != nil {
				return err
			}
		}
		return tx.Bucket([]byte(bucketMeta)).Put([]byte(keyThrough), encodeNumber(through))
	})
}

// entryNumbers is how many numbers begin a value of bucketAttempts, and skillOffset is where the skill begins.
const (
	entryNumbers = 7
	skillOffset  = 8*entryNumbers + 1
)

// encodeEntry returns the value of an entry in bucketAttempts.
func encodeEntry(e *entry) []byte {
	v := make([]byte, 0, skillOffset+len(e.Skill)+1+len(e.Item)+1+len(e.Together))
	for _, n := range [entryNumbers]uint64{e.Seq, e.Corrects, e.Disorder, uint64(e.Newest), e.Corrections, uint64(e.Elapsed), uint64(e.Time)} {
		v = binary.BigEndian.AppendUint64(v, n)
	}
	correct := byte(0)
	if e.Correct {
		correct = 1
	}
	v = append(append(append(append(v, correct), e.Skill...), 0), e.Item...)
	v = append(append(v, 0), e.Together...)
	if e.model == "" { // always so below wire.LevelCourses, when the previous release must be able to read the file
		return v
	}
	return append(append(append(append(v, 0), e.model...), 0), e.course...)
}

// decodeEntry is the inverse of encodeEntry. ok is false if the value is damaged.
func decodeEntry(v []byte) (e entry, ok bool) {
	if len(v) < skillOffset {
		return e, false
	}
	number := func(k int) uint64 { return binary.BigEndian.Uint64(v[8*k:]) }
	skill, rest, _ := strings.Cut(string(v[skillOffset:]), "\x00")
	item, rest, _ := strings.Cut(rest, "\x00")
	together, rest, _ := strings.Cut(rest, "\x00")
	model, course, _ := strings.Cut(rest, "\x00")
	return entry{
		Answer{
			wire.StepAttempt{Skill: skill, Item: item, Correct: v[skillOffset-1] == 1, Elapsed: int64(number(5))},
			dataplane.Moment{Time: int64(number(6)), Together: together},
		},
		number(0), number(1),
		destination{model, course},
		progress{Disorder: number(2), Newest: int64(number(3)), Corrections: number(4)},
	}, true
}

// readEntry returns the entry with a key of bucketAttempts.
func (f *fileIndex) readEntry(key, sealed []byte) (entry, error) {
	v, err := f.cipher.open(key, sealed)
	if err != nil {
		return entry{}, err
	}
	e, ok := decodeEntry(v)
	if !ok {
		return e, errors.New("the attempt index has a corrupt entry")
	}
	return e, nil
}

// studentEnd is where a student's entries end.
type studentEnd struct {
	count uint64
	progress
}

// endInFile returns where the entries of a student end in the file. prefix is what indexCipher.student returns.
func (f *fileIndex) endInFile(tx *bolt.Tx, prefix []byte) (studentEnd, error) {
	c := tx.Bucket([]byte(bucketAttempts)).Cursor()
	last := c.Prev
	if after, _ := c.Seek(placeKey(prefix, math.MaxUint64)); after == nil { // nothing follows this student's entries
		last = c.Last
	}
	k, v := last()
	if !bytes.HasPrefix(k, prefix) {
		return studentEnd{}, nil
	}
	e, err := f.readEntry(k, v)
	return studentEnd{decodeNumber(k[len(prefix):]) + 1, e.progress}, err
}

func (f *fileIndex) seqOf(student, id string) (seq uint64, ok bool, err error) {
	err = f.view(func(tx *bolt.Tx) error {
		c := f.cipher
		if b := tx.Bucket([]byte(bucketIDs)).Get(c.id(c.student(student), id)); b != nil {
			seq, ok = decodeNumber(b), true
		}
		return nil
	})
	return seq, ok, err
}

func (f *fileIndex) last(student string) (count uint64, p progress, through uint64, err error) {
	err = f.view(func(tx *bolt.Tx) error {
		end, err := f.endInFile(tx, f.cipher.student(student))
		count, p, through = end.count, end.progress, readThrough(tx)
		return err
	})
	return count, p, through, err
}

func (f *fileIndex) position(student string, seq uint64) (position uint64, err error) {
	err = f.view(func(tx *bolt.Tx) error {
		b, prefix := tx.Bucket([]byte(bucketAttempts)), f.cipher.student(student)
		end, fault := f.endInFile(tx, prefix)
		position = uint64(sort.Search(int(end.count), func(k int) bool {
			at := placeKey(prefix, uint64(k))
			e, err := f.readEntry(at, b.Get(at))
			fault = errors.Join(fault, err)
			return e.Seq >= seq
		}))
		return fault
	})
	return position, err
}

func (f *fileIndex) window(student string, from, to uint64, visit func(entry)) error {
	return f.view(func(tx *bolt.Tx) error {
		prefix, cursor := f.cipher.student(student), tx.Bucket([]byte(bucketAttempts)).Cursor()
		want := placeKey(prefix, from)
		k, v := cursor.Seek(want)
		for at := from; at < to; at++ {
			if binary.BigEndian.PutUint64(want[len(prefix):], at); !bytes.Equal(k, want) {
				return missingAttempts(from, to)
			}
			e, err := f.readEntry(k, v)
			if err != nil {
				return err
			}
			visit(e)
			k, v = cursor.Next()
		}
		return nil
	})
}

func (f *fileIndex) reset() error {
	return f.update(func(tx *bolt.Tx) error {
		for _, name := range []string{bucketIDs, bucketAttempts, bucketStudents} {
			if err := tx.DeleteBucket([]byte(name)); err != nil {
				return err
			}
		}
		return errors.Join(createBuckets(tx), tx.Bucket([]byte(bucketMeta)).Delete([]byte(keyThrough)))
	})
}

func (f *fileIndex) close() error {
	f.replacing.RLock()
	defer f.replacing.RUnlock()
	return f.db.Close()
}
