// Package badblock recognizes the read errors of a bad disk block, and reads the rest of an affected file.
//
// A disk does not return wrong bytes for a bad sector, and neither does a file system with checksums, such as ZFS or
// btrfs. The read fails instead. Stores treat that failure like a checksum mismatch.
package badblock

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// Size is the number of bytes that are skipped after a failed read. The page cache does not read smaller units.
const Size = 4096

// Is reports whether an error from reading a file means that the stored data is unreadable. ext4 and XFS return EBADMSG
// if a file's metadata fails its checksum. Errors that say nothing about the data, such as a denied permission or too
// many open files, do not count.
func Is(err error) bool { return errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EBADMSG) }

// Mark wraps err in the caller's corruption error if Is(err). It returns any other error, including nil, unchanged.
func Mark(err, corrupt error) error {
	if !Is(err) || errors.Is(err, corrupt) {
		return err
	}
	return fmt.Errorf("%w: %w", corrupt, err)
}

// CopyFile writes a file's content to w, with zeros in place of its bad blocks. It writes nothing if a bad block keeps
// the file from being opened. complete is true if the whole file was readable.
func CopyFile(w io.Writer, path string) (complete bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return false, ignoreBadBlock(err)
	}
	defer f.Close() //nolint:errcheck // read only
	info, err := f.Stat()
	if err != nil {
		return false, ignoreBadBlock(err)
	}
	return copyBlocks(w, f, info.Size())
}

func ignoreBadBlock(err error) error {
	if Is(err) {
		return nil
	}
	return err
}

func copyBlocks(w io.Writer, r io.ReaderAt, size int64) (complete bool, err error) {
	complete = true
	buffer := make([]byte, Size)
	for offset := int64(0); offset < size; offset += Size {
		block := buffer[:min(Size, size-offset)]
		n, err := r.ReadAt(block, offset)
		if Is(err) {
			clear(block[n:])
			complete = false
		} else if n < len(block) {
			return false, err
		}
		if _, err := w.Write(block); err != nil {
			return false, err
		}
	}
	return complete, nil
}
