package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	bolt "go.etcd.io/bbolt"

	"cohort/coordinator/cluster/boltsum"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/durable"
)

// newSuffix ends the name of a file that is to take the place of the log's.
const newSuffix = ".new"

// copyBatch is how many entries are copied in one transaction.
const copyBatch = 4096

// copyTo writes all values to a new store at path. Convert returns what takes the place of an entry's value.
func (s *store) copyTo(path string, keys *atrest.Keyring, convert func(index, value []byte) ([]byte, error)) (to *store, err error) {
	if err := os.RemoveAll(path); err != nil { // of a process that was killed
		return nil, err
	}
	if to, err = openStore(path, keys); err != nil {
		return nil, err
	}
	to.db.NoSync = true // until all is there
	err = s.db.View(func(tx *bolt.Tx) error {
		err := tx.Bucket([]byte(bucketConf)).ForEach(to.Set)
		c := tx.Bucket([]byte(bucketLog)).Cursor()
		for k, v := c.First(); k != nil && err == nil; {
			err = boltsum.Update(to.db, func(tx *boltsum.Tx) error {
				for n := 0; k != nil && n < copyBatch; n++ {
					value, err := convert(k, v)
					if err != nil {
						return err
					}
					if err := tx.Put(bucketLog, k, value); err != nil {
						return err
					}
					k, v = c.Next()
				}
				return nil
			})
		}
		return err
	})
	if err := errors.Join(err, to.db.Sync()); err != nil {
		return nil, errors.Join(err, to.Close(), os.Remove(path))
	}
	to.db.NoSync = false
	return to, nil
}

// rewrite writes all values to a new file, which takes the place of the old one: bbolt keeps deleted values
// in its free pages. Others wait for it. After a crash the file is either the old one or the new one.
func (s *store) rewrite() error {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	if err := boltsum.Verify(s.path); err != nil { // the copy would get a valid checksum
		return s.report(err)
	}
	next, err := s.copyTo(s.path+newSuffix, s.keys, func(_, value []byte) ([]byte, error) { return value, nil })
	if err != nil {
		return fmt.Errorf("rewrite %s: %w", s.path, err)
	}
	if err := os.Rename(next.path, s.path); err != nil {
		return fmt.Errorf("rewrite %s: %w", s.path, errors.Join(err, next.Close(), os.Remove(next.path)))
	}
	old := s.db
	s.db = next.db
	if err := durable.SyncFolder(filepath.Dir(s.path)); err != nil {
		// A power cut might bring the old file back, without what would be written from now on.
		return fmt.Errorf("rewrite %s failed, so the log accepts no more writes: %w", s.path, errors.Join(err, next.db.Close(), old.Close()))
	}
	return old.Close()
}
