package attempts

import (
	"bytes"
	"crypto/rand"
	"errors"
	"maps"
	"slices"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/boltsum"
)

// indexedStudent is a student in bucketStudents.
type indexedStudent struct {
	student string
	count   uint64 // number of attempts, excluding corrections
	last    int64  // time of the newest attempt, in Unix microseconds
}

// studentOffset is the byte offset of the student ID in a value of bucketStudents.
const studentOffset = 16

// readMaskKey returns the file's key for masking student IDs. If the file has none, it generates and stores a random
// key, so that masked IDs do not reveal students even before the cluster has an audit key.
func (x *rowLayout) readMaskKey(tx *boltsum.Tx) ([]byte, error) {
	metaKey := []byte(keyMask)
	if sealed := tx.Get(bucketMeta, metaKey); sealed != nil {
		return x.cipher.open(metaKey, sealed)
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	err := tx.Put(bucketMeta, metaKey, x.cipher.seal(metaKey, key))
	return key, err
}

// putStudent inserts or replaces a student in bucketStudents.
func (x *rowLayout) putStudent(tx *boltsum.Tx, s indexedStudent) error {
	key, err := x.readMaskKey(tx)
	if err != nil {
		return err
	}
	mask := access.MaskStudent(key, s.student)
	value := encodeNumber(s.count)
	value = append(value, encodeNumber(uint64(s.last))...)
	value = append(value, s.student...)
	return tx.Put(bucketStudents, mask, x.cipher.seal(mask, value))
}

// decodeStudent decrypts and decodes a value of bucketStudents. A value that cannot be decoded is reported as if the
// student's first attempt were missing.
func (x *rowLayout) decodeStudent(mask, sealed []byte) (s indexedStudent, err error) {
	v, err := x.cipher.open(mask, sealed)
	if err != nil || len(v) < studentOffset {
		return s, errors.Join(err, missingAttemptsError(0, 1))
	}
	s.count = decodeNumber(v)
	s.last = int64(decodeNumber(v[8:]))
	s.student = string(v[studentOffset:])
	return s, nil
}

// maskWith rewrites bucketStudents if the mask key has changed, for example when the cluster gets its first audit key.
func (x *rowLayout) maskWith(db *boltsum.Guard, key []byte) error {
	isUnchanged := false
	err := db.View(func(tx *boltsum.Snapshot) error {
		metaKey := []byte(keyMask)
		sealed := tx.Get(bucketMeta, metaKey)
		if sealed == nil {
			return nil
		}
		storedKey, err := x.cipher.open(metaKey, sealed)
		isUnchanged = bytes.Equal(storedKey, key)
		return err
	})
	if err != nil || isUnchanged {
		return err
	}
	return db.Update(func(tx *boltsum.Tx) error { return x.remaskStudents(tx, key) })
}

// remaskStudents stores a new mask key, and rewrites bucketStudents with the masks under that key.
func (x *rowLayout) remaskStudents(tx *boltsum.Tx, key []byte) error {
	byNewMask := map[string]indexedStudent{}
	for oldMask, sealed := range tx.Committed.From(bucketStudents, nil) {
		s, err := x.decodeStudent(oldMask, sealed)
		if err != nil {
			return err
		}
		byNewMask[string(access.MaskStudent(key, s.student))] = s
	}

	if err := tx.DeleteBucket([]byte(bucketStudents)); err != nil {
		return err
	}
	if err := createBuckets(tx.Tx, bucketStudents); err != nil {
		return err
	}
	metaKey := []byte(keyMask)
	if err := tx.Put(bucketMeta, metaKey, x.cipher.seal(metaKey, key)); err != nil {
		return err
	}
	for _, mask := range slices.Sorted(maps.Keys(byNewMask)) { // unsorted puts take quadratic time
		if err := x.putStudent(tx, byNewMask[mask]); err != nil {
			return err
		}
	}
	return nil
}

func (x *rowLayout) students(tx *boltsum.Snapshot, after []byte, limit int) (found []maskedStudent, err error) {
	for mask, sealed := range tx.From(bucketStudents, keyAfter(after)) {
		if len(found) >= limit {
			break
		}
		s, err := x.decodeStudent(mask, sealed)
		if err != nil {
			return nil, err
		}
		found = append(found, maskedStudent{mask: bytes.Clone(mask), count: s.count, last: s.last})
	}
	return found, nil
}

func (x *rowLayout) idOf(tx *boltsum.Snapshot, mask []byte) (string, error) {
	sealed := tx.Get(bucketStudents, mask)
	if sealed == nil {
		return "", nil
	}
	s, err := x.decodeStudent(mask, sealed)
	return s.student, err
}

func (x *rowLayout) seqsOf(tx *boltsum.Snapshot, mask []byte) (seqs []uint64, err error) {
	sealed := tx.Get(bucketStudents, mask)
	if sealed == nil {
		return nil, nil
	}
	s, err := x.decodeStudent(mask, sealed)
	if err != nil {
		return nil, err
	}
	end, _, err := x.last(tx, s.student)
	if err != nil {
		return nil, err
	}
	err = x.window(tx, s.student, 0, end.count, func(e *entry) { seqs = append(seqs, e.Seq) })
	return seqs, err
}
