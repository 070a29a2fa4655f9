package boltsum

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"cohort/dataplane/storage/badblock"
)

// ErrCorrupt is wrapped by the errors of Verify that are caused by the content of the file or by a bad block.
var ErrCorrupt = errors.New("corrupt")

func newCorruption(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrCorrupt, fmt.Sprintf(format, args...))
}

// Verify reads a whole file, which must not be open for writing, and checks its structure and its checksum. A missing or empty
// file is valid. A bad block makes the file corrupt even in a free page, because bbolt would reuse that page.
//
// Verify does not use bbolt, which follows the offsets in a page without checking them.
func Verify(path string) error { return badblock.Mark(verifyFile(path), ErrCorrupt) }

func verifyFile(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read only
	// A sequential read fills the page cache much faster than the random reads that follow.
	size, err := io.Copy(io.Discard, f)
	if err != nil || size == 0 {
		return err
	}
	if err := verifyContent(f, size); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func verifyContent(r io.ReaderAt, size int64) error {
	f, err := openFile(r, size)
	if err != nil {
		return err
	}
	var stored, found checksum
	err = f.walkTree(f.meta.Root, nil, nil, func(bucket element) error {
		if string(bucket.key) == checksumBucket {
			return f.walkBucket(bucket, func(e element) error {
				stored, _ = decodeChecksum(e.value) // an invalid value leaves TxID at 0, which matches no transaction
				return nil
			})
		}
		found.Buckets += pairCRC(bucket.key, nil, nil)
		return f.walkBucket(bucket, func(e element) error {
			found.Pairs += pairCRC(bucket.key, e.key, e.value)
			return nil
		})
	})
	if err != nil {
		return err
	}
	if err := f.checkFreePages(); err != nil {
		return err
	}
	found.TxID = f.meta.TxID
	if stored.TxID == found.TxID && stored != found {
		return newCorruption("the keys and values do not match their checksum")
	}
	return nil
}
