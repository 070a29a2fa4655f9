// Package boltsum detects corruption in bbolt files. bbolt checksums only its two meta pages, so a flipped bit
// elsewhere changes a value, hides a key or crashes the process.
//
// [Update] maintains a checksum of all keys and values, which it stores in a separate bucket. [Verify] checks that
// checksum and the structure of the file. The checksum includes the ID of the transaction that wrote it. After a write
// that bypassed Update, such as one by an older release, Verify checks only the structure, and the next Update computes
// the checksum from scratch.
//
// A [Guard] detects corruption while the file is open.
package boltsum

import (
	"encoding/binary"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"
)

// The location of the checksum in the file.
const (
	checksumBucket = "checksum"
	checksumKey    = "sum"
)

// checksum consists of sums of CRCs, so that a write can update it without reading the other keys.
type checksum struct {
	TxID    uint64 // the transaction that stored the checksum
	Pairs   uint64 // covers the keys and values
	Buckets uint64 // covers the names of the buckets
}

func decodeChecksum(value []byte) (c checksum, ok bool) {
	_, err := binary.Decode(value, binary.BigEndian, &c)
	return c, err == nil
}

// pairCRC returns the CRC-32C of a key-value pair and its bucket name, combined with their lengths.
func pairCRC(bucket, key, value []byte) uint64 {
	table := crc32.MakeTable(crc32.Castagnoli) // the standard library caches it
	sum := crc32.Update(uint32(len(bucket)<<16^len(key)), table, bucket)
	return uint64(len(value))<<32 + uint64(crc32.Update(crc32.Update(sum, table, key), table, value))
}

// Tx is a write transaction on a file without nested buckets. Keys must be written with its Put and Delete methods, not
// through a bolt.Bucket.
type Tx struct {
	*bolt.Tx
	// Committed reads the file as it was before this transaction. Only Guard.Update sets it.
	Committed *Snapshot

	pairs    uint64
	outdated bool // the checksum must be recomputed: it is missing or stale, or a bucket was deleted
}

// Update is like db.Update, but it also updates the file's checksum.
func Update(db *bolt.DB, write func(*Tx) error) error {
	return db.Update(func(raw *bolt.Tx) error {
		return CatchFault(func() error { return writeWithChecksum(raw, write) })
	})
}

func writeWithChecksum(raw *bolt.Tx, write func(*Tx) error) error {
	own, err := raw.CreateBucketIfNotExists([]byte(checksumBucket))
	if err != nil {
		return err
	}
	stored, ok := decodeChecksum(own.Get([]byte(checksumKey)))
	tx := &Tx{Tx: raw, pairs: stored.Pairs, outdated: !ok || stored.TxID != uint64(raw.ID())-1}
	if err := write(tx); err != nil {
		return err
	}
	next, err := tx.checksum()
	if err != nil {
		return err
	}
	value, err := binary.Append(nil, binary.BigEndian, next)
	if err != nil {
		return err
	}
	return own.Put([]byte(checksumKey), value)
}

// checksum returns the checksum of the file after the transaction's writes.
func (tx *Tx) checksum() (c checksum, err error) {
	c.TxID = uint64(tx.ID())
	if !tx.outdated {
		c.Pairs = tx.pairs
	}
	err = tx.ForEach(func(name []byte, b *bolt.Bucket) error {
		if string(name) == checksumBucket {
			return nil
		}
		c.Buckets += pairCRC(name, nil, nil)
		if !tx.outdated {
			return nil
		}
		return b.ForEach(func(key, value []byte) error {
			c.Pairs += pairCRC(name, key, value)
			return nil
		})
	})
	return c, err
}

// Get returns the value of a key in an existing bucket, including the transaction's own writes.
func (tx *Tx) Get(bucket string, key []byte) []byte { return tx.bucketFor(bucket, key).Get(key) }

// bucketFor returns a bucket. Under a Guard, it first verifies the pages that bbolt reads to find the key.
func (tx *Tx) bucketFor(bucket string, key []byte) *bolt.Bucket {
	if tx.Committed != nil {
		tx.Committed.Get(bucket, key)
	}
	return tx.Bucket([]byte(bucket))
}

// Put sets the value of a key in an existing bucket.
func (tx *Tx) Put(bucket string, key, value []byte) error {
	b := tx.subtract(bucket, key)
	tx.pairs += pairCRC([]byte(bucket), key, value)
	if value == nil {
		value = []byte{} // within this transaction, Get would report a nil value as a missing key
	}
	return b.Put(key, value)
}

// Delete deletes a key from an existing bucket, if the key is there.
func (tx *Tx) Delete(bucket string, key []byte) error {
	if tx.Committed != nil {
		tx.Committed.verifyNeighbours(bucket, key)
	}
	return tx.subtract(bucket, key).Delete(key)
}

// DeleteBucket deletes a bucket with its keys.
func (tx *Tx) DeleteBucket(name []byte) error {
	if tx.Committed != nil { // the new checksum will be computed from all pages
		tx.Committed.verifyAll()
	}
	tx.outdated = true
	return tx.Tx.DeleteBucket(name)
}

// subtract removes a key's current value from the checksum, and returns the bucket.
func (tx *Tx) subtract(bucket string, key []byte) *bolt.Bucket {
	b := tx.bucketFor(bucket, key)
	if old := b.Get(key); old != nil {
		tx.pairs -= pairCRC([]byte(bucket), key, old)
	}
	return b
}
