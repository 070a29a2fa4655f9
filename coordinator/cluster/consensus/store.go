package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"cohort/coordinator/cluster/boltsum"
	"cohort/dataplane/atrest"
)

// store keeps Raft's log and its stable store values in one bbolt file. Every write is synced to disk before it
// returns. Only log entries are encrypted, because the other values contain no secrets.
//
// raft-wal would need one sync per write, while bbolt needs two. However, raft-wal v0.4 fails to reopen a log whose
// last entries were deleted. The cluster simulation triggers that bug within minutes of simulated time.
type store struct {
	path    string
	keys    *atrest.Keyring // if nil, new entries are not encrypted
	corrupt chan error      // see Node.Corrupt

	replacing sync.RWMutex // held for writing while rewrite replaces db, and for reading while db is used
	db        *bolt.DB
}

var (
	_ raft.LogStore    = (*store)(nil)
	_ raft.StableStore = (*store)(nil)
)

// Buckets of the file.
const (
	bucketLog  = "log"
	bucketConf = "conf"
)

// lockTimeout bounds the wait for another process to close the file.
const lockTimeout = time.Second

// errNotFound is returned for a key that was never set. Raft recognizes it by its message.
var errNotFound = errors.New("not found")

func openStore(path string, keys *atrest.Keyring) (*store, error) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: lockTimeout})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	err = boltsum.Update(db, func(tx *boltsum.Tx) error {
		if tx.Bucket([]byte(bucketLog)) != nil {
			return nil
		}
		_, err := tx.CreateBucket([]byte(bucketLog))
		_, err2 := tx.CreateBucketIfNotExists([]byte(bucketConf))
		if err := errors.Join(err, err2); err != nil || keys == nil {
			return err
		}
		return tx.Put(bucketConf, []byte(keyEncrypted), []byte{1})
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("initialize %s: %w", path, err), db.Close())
	}
	return &store{path: path, keys: keys, db: db, corrupt: make(chan error, 1)}, nil
}

func (s *store) Close() error {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	return s.db.Close()
}

func (s *store) view(read func(*bolt.Tx) error) error {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	err := s.db.View(func(tx *bolt.Tx) error {
		return boltsum.CatchFault(func() error { return read(tx) })
	})
	return s.report(err)
}

func (s *store) update(write func(*boltsum.Tx) error) error {
	s.replacing.RLock()
	defer s.replacing.RUnlock()
	return s.report(boltsum.Update(s.db, write))
}

func indexKey(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// indexAt positions a cursor with the seek function, and returns the index of the entry there, or 0 if the log is
// empty.
func (s *store) indexAt(seek func(*bolt.Cursor) ([]byte, []byte)) (n uint64, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		if k, _ := seek(tx.Bucket([]byte(bucketLog)).Cursor()); k != nil {
			n = binary.BigEndian.Uint64(k)
		}
		return nil
	})
	return n, err
}

// FirstIndex returns the index of the oldest entry, or 0 if the log is empty.
func (s *store) FirstIndex() (uint64, error) { return s.indexAt((*bolt.Cursor).First) }

// LastIndex returns the index of the newest entry, or 0 if the log is empty.
func (s *store) LastIndex() (uint64, error) { return s.indexAt((*bolt.Cursor).Last) }

// GetLog reads the entry at an index into l. It returns raft.ErrLogNotFound if there is none.
func (s *store) GetLog(index uint64, l *raft.Log) error {
	return s.view(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(bucketLog)).Get(indexKey(index))
		if b == nil {
			return raft.ErrLogNotFound
		}
		text, err := s.keys.Keys().Open(b, indexKey(index))
		if errors.Is(err, atrest.ErrCorrupt) {
			err = fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		if err != nil {
			return fmt.Errorf("log entry %d: %w", index, err)
		}
		return decodeEntry(text, index, l)
	})
}

// report passes an error on to Node.Corrupt if it wraps ErrCorrupt, and returns it.
func (s *store) report(err error) error {
	if errors.Is(err, ErrCorrupt) {
		select {
		case s.corrupt <- err:
		default:
		}
	}
	return err
}

// StoreLog stores an entry.
func (s *store) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs stores entries in one transaction.
func (s *store) StoreLogs(logs []*raft.Log) error {
	return s.update(func(tx *boltsum.Tx) error {
		for _, l := range logs {
			value, err := encodeEntry(l)
			if err == nil {
				value, err = s.keys.Keys().Seal(value, indexKey(l.Index))
			}
			if err == nil {
				err = tx.Put(bucketLog, indexKey(l.Index), value)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// DeleteRange deletes the entries from low to high, inclusive. It calls Seek after each deletion, because a bbolt
// cursor must be repositioned after a change.
func (s *store) DeleteRange(low, high uint64) error {
	return s.update(func(tx *boltsum.Tx) error {
		c := tx.Bucket([]byte(bucketLog)).Cursor()
		for k, _ := c.Seek(indexKey(low)); k != nil && binary.BigEndian.Uint64(k) <= high; k, _ = c.Seek(indexKey(low)) {
			if err := tx.Delete(bucketLog, k); err != nil {
				return err
			}
		}
		return nil
	})
}

// Set stores a value durably.
func (s *store) Set(k, v []byte) error {
	return s.update(func(tx *boltsum.Tx) error { return tx.Put(bucketConf, k, v) })
}

// Get returns a copy of a value, or errNotFound if the key was never set.
func (s *store) Get(k []byte) (v []byte, err error) {
	err = s.view(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(bucketConf)).Get(k)
		if b == nil {
			return errNotFound
		}
		v = append([]byte{}, b...)
		return nil
	})
	return v, err
}

// SetUint64 stores a number durably.
func (s *store) SetUint64(k []byte, n uint64) error { return s.Set(k, indexKey(n)) }

// GetUint64 returns a number that SetUint64 has stored, or errNotFound if there is none.
func (s *store) GetUint64(k []byte) (uint64, error) {
	v, err := s.Get(k)
	if err != nil {
		return 0, err
	}
	if len(v) != 8 {
		return 0, fmt.Errorf("value %q has %d bytes, want 8", k, len(v))
	}
	return binary.BigEndian.Uint64(v), nil
}
