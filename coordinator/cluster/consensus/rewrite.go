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

// newSuffix is the name suffix of a file that will replace the log file.
const newSuffix = ".new"

// copyBatch is how many entries are copied in one transaction.
const copyBatch = 4096

// copyTo copies all values to a new store at path. convert transforms the value of each log entry.
func (s *store) copyTo(path string, keys *atrest.Keyring, convert func(index, value []byte) ([]byte, error)) (to *store, err error) {
	if err := os.RemoveAll(path); err != nil { // a killed process may have left the file behind
		return nil, err
	}
	if to, err = openStore(path, keys); err != nil {
		return nil, err
	}
	to.db.NoSync = true // sync only once, at the end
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

// rewrite replaces the log file with a fresh copy, because bbolt keeps deleted values in its free pages. Other
// operations on the store block meanwhile. A crash leaves either the old file or the new file.
func (s *store) rewrite() error {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	if err := boltsum.Verify(s.path); err != nil { // otherwise corrupt data would get a valid checksum in the copy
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
	if err := durable.SyncDir(filepath.Dir(s.path)); err != nil {
		// A power failure could bring back the old file, which would lack all later writes.
		return fmt.Errorf("rewrite %s failed, so the log accepts no more writes: %w", s.path, errors.Join(err, next.db.Close(), old.Close()))
	}
	return old.Close()
}
