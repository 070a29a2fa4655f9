package attempts

import (
	"bytes"
	"crypto/rand"
	"errors"

	bolt "go.etcd.io/bbolt"

	"cohort/coordinator/auth/access"
)

// maskedStudent is a student in a list that does not say who it is.
type maskedStudent struct {
	mask  []byte
	count uint64 // attempts
	last  int64  // time of the last one, Unix microseconds
}

func compareMasks(a, b maskedStudent) int { return bytes.Compare(a.mask, b.mask) }

// indexedStudent is a student in bucketStudents.
type indexedStudent struct {
	student string
	count   uint64
	last    int64
}

// studentOffset is where the student's id begins in a value of bucketStudents.
const studentOffset = 16

// readMaskKey returns the key of the masks in the file. A new file gets one, so that masks never say who
// somebody is, although the cluster may not have a key yet.
func (f *fileIndex) readMaskKey(tx *bolt.Tx) ([]byte, error) {
	meta, at := tx.Bucket([]byte(bucketMeta)), []byte(keyMask)
	if sealed := meta.Get(at); sealed != nil {
		return f.cipher.open(at, sealed)
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return key, meta.Put(at, f.cipher.seal(at, key))
}

// putStudent stores a student, and replaces what was stored of the same one.
func (f *fileIndex) putStudent(tx *bolt.Tx, s indexedStudent) error {
	key, err := f.readMaskKey(tx)
	if err != nil {
		return err
	}
	mask := access.MaskStudent(key, s.student)
	value := append(append(encodeNumber(s.count), encodeNumber(uint64(s.last))...), s.student...)
	return tx.Bucket([]byte(bucketStudents)).Put(mask, f.cipher.seal(mask, value))
}

func (f *fileIndex) decodeStudent(mask, sealed []byte) (s indexedStudent, err error) {
	v, err := f.cipher.open(mask, sealed)
	if err != nil || len(v) < studentOffset {
		return s, errors.Join(err, missingAttempts(0, 1))
	}
	return indexedStudent{string(v[studentOffset:]), decodeNumber(v), int64(decodeNumber(v[8:]))}, nil
}

// maskWith stores all students anew if the key is another than before, as when the cluster has got its
// first one.
func (f *fileIndex) maskWith(key []byte) error {
	at, same := []byte(keyMask), false
	err := f.view(func(tx *bolt.Tx) error {
		sealed := tx.Bucket([]byte(bucketMeta)).Get(at)
		if sealed == nil {
			return nil
		}
		had, err := f.cipher.open(at, sealed)
		same = bytes.Equal(had, key)
		return err
	})
	if err != nil || same {
		return err
	}
	return f.update(func(tx *bolt.Tx) error {
		var all []indexedStudent
		err := tx.Bucket([]byte(bucketStudents)).ForEach(func(mask, sealed []byte) error {
			s, err := f.decodeStudent(mask, sealed)
			all = append(all, s)
			return err
		})
		if err != nil {
			return err
		}
		err = errors.Join(tx.DeleteBucket([]byte(bucketStudents)), createBuckets(tx), tx.Bucket([]byte(bucketMeta)).Put(at, f.cipher.seal(at, key)))
		for _, s := range all {
			err = errors.Join(err, f.putStudent(tx, s))
		}
		return err
	})
}

func (f *fileIndex) students(after []byte, limit int) (found []maskedStudent, through uint64, err error) {
	err = f.view(func(tx *bolt.Tx) error {
		through = readThrough(tx)
		cursor := tx.Bucket([]byte(bucketStudents)).Cursor()
		mask, sealed := cursor.Seek(after)
		if bytes.Equal(mask, after) {
			mask, sealed = cursor.Next()
		}
		for ; mask != nil && len(found) < limit; mask, sealed = cursor.Next() {
			s, err := f.decodeStudent(mask, sealed)
			if err != nil {
				return err
			}
			found = append(found, maskedStudent{bytes.Clone(mask), s.count, s.last})
		}
		return nil
	})
	return found, through, err
}
