package attempts

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	bolt "go.etcd.io/bbolt"

	"cohort/coordinator/cluster/boltsum"
	"cohort/dataplane/storage/badblock"
)

// forget deletes students, and then overwrites every page that is not in use. It can be repeated after a crash. It
// returns errOtherMaskKey unless the file uses the given key.
func (f *fileIndex) forget(key []byte, masks [][]byte) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	if err := f.layout.maskWith(key); err != nil {
		return err
	}
	if err := f.update(func(tx *boltsum.Tx) error { return f.layout.remove(tx, masks) }); err != nil {
		return err
	}
	f.replacing.Lock()   // waits for the readers that may still see the freed pages
	f.replacing.Unlock() //nolint:staticcheck,gocritic // later readers see only pages that are in use
	if err := wipeFreePages(f.db, f.path); err != nil {
		return fmt.Errorf("overwrite the free pages of %s: %w", f.path, err)
	}
	return nil
}

// wipeFreePages zeroes the free pages of a database, and the space after its last page, which an interrupted commit may have
// written. Transactions that began before the last commit must be closed. bbolt has no API that lists free pages, so
// the list is read from the file. Before anything is overwritten, confirmFree checks the list against bbolt.
func wipeFreePages(db *bolt.DB, path string) (err error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	tx, err := db.Begin(true) // a write transaction blocks other writers
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, tx.Rollback()) }()

	pageSize := int64(db.Info().PageSize)
	lastCommit := int64(tx.ID()) - 1
	free, err := readFreeList(file, pageSize, lastCommit)
	if err != nil {
		return err
	}
	if err := confirmFree(tx, free); err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return err
	}
	databasePages := tx.Size() / pageSize
	filePages := info.Size() / pageSize
	for id := databasePages; id < filePages; id++ {
		free = append(free, id)
	}

	zeroErr := zeroPages(file, pageSize, free)
	syncErr := file.Sync()
	return errors.Join(zeroErr, syncErr)
}

// Offsets in the pages of bbolt's file format, version 2.
const (
	boltCountOffset    = 10 // offset of the element count in a page header
	boltHeaderSize     = 16
	boltFreeListOffset = boltHeaderSize + 32 // offset of the free list's page ID in a meta page
	boltLongCount      = 0xFFFF              // a count with this value means that the first element holds the real count
)

// readFreeList returns the ids of the free pages after the last commit, which has the given transaction id.
func readFreeList(file *os.File, pageSize, txID int64) ([]int64, error) {
	const maxPlausibleCount = 1 << 30
	offset, count, err := locateFreeList(file, pageSize, txID)
	if err != nil || count < 0 || count > maxPlausibleCount {
		return nil, errors.Join(errCorruptIndex, err)
	}
	ids := make([]int64, count)
	err = readNative(file, offset, ids)
	return ids, err
}

// locateFreeList returns the file offset of the first page ID in the free list, and the number of IDs.
func locateFreeList(file *os.File, pageSize, txID int64) (offset, count int64, err error) {
	metaPage := txID % 2 // commits alternate between the two meta pages
	var listPage int64
	if err := readNative(file, metaPage*pageSize+boltFreeListOffset, &listPage); err != nil {
		return 0, 0, err
	}
	var shortCount uint16
	if err := readNative(file, listPage*pageSize+boltCountOffset, &shortCount); err != nil {
		return 0, 0, err
	}
	offset = listPage*pageSize + boltHeaderSize
	if shortCount != boltLongCount {
		return offset, int64(shortCount), nil
	}

	const elementSize = 8
	err = readNative(file, offset, &count)
	return offset + elementSize, count, err
}

// readNative reads binary data at an offset of a file, in this machine's byte order, which bbolt uses.
func readNative(file *os.File, offset int64, into any) error {
	const unlimited = 1 << 40
	return binary.Read(io.NewSectionReader(file, offset, unlimited), binary.NativeEndian, into)
}

// confirmFree fails unless ids are exactly the pages that bbolt considers free.
func confirmFree(tx *bolt.Tx, ids []int64) error {
	stats := tx.DB().Stats()
	freeCount := stats.FreePageN + stats.PendingPageN
	if freeCount != len(ids) {
		return fmt.Errorf("the free list in the file has %d pages, but bbolt reports %d free pages", len(ids), freeCount)
	}
	for _, id := range ids {
		page, err := tx.Page(int(id))
		if err != nil || page == nil || page.Type != "free" {
			return errors.Join(fmt.Errorf("page %d is listed as free, but is in use", id), err)
		}
	}
	return nil
}

// zeroPages fills the given pages with zeros, skipping pages that are already zero.
func zeroPages(file *os.File, pageSize int64, ids []int64) error {
	page := make([]byte, pageSize)
	zeros := make([]byte, pageSize)
	for _, id := range ids {
		_, err := file.ReadAt(page, id*pageSize)
		if err != nil && !badblock.Is(err) { // a disk replaces a bad block when the block is written
			return err
		}
		if err == nil && bytes.Equal(page, zeros) {
			continue
		}
		if _, err := file.WriteAt(zeros, id*pageSize); err != nil {
			return err
		}
	}
	return nil
}
