// Package durable replaces files atomically and durably: after a power failure, a file has either
// its complete old content or its complete new content.
package durable

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Disk is the file system interface for durable writes. A change is guaranteed to survive a power failure only after
// Sync.
type Disk interface {
	// Write creates or truncates a file that only its owner may access, and calls write to fill it.
	Write(path string, write func(w io.Writer) error) error
	Rename(from, to string) error
	// Sync makes a file's content or a directory's entries durable.
	Sync(path string) error
}

// WriteFile atomically replaces the file at path. If it succeeds, the new content survives a power failure.
func WriteFile(disk Disk, path string, data []byte) error {
	return Replace(disk, path, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// Replace is like WriteFile, but streams the content from write.
func Replace(disk Disk, path string, write func(w io.Writer) error) error {
	next := path + ".new"
	err := disk.Write(next, write)
	if err == nil {
		err = disk.Sync(next)
	}
	if err == nil {
		err = Rename(disk, next, path)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// ReplaceShared is like Replace, but allows several processes to write the file concurrently. Each writes its own
// temporary file in dir, which must be on the same file system as path. The last rename wins.
func ReplaceShared(dir, path string, mode fs.FileMode, write func(w io.Writer) error) error {
	f, err := os.CreateTemp(dir, ".new-")
	if err == nil {
		err = errors.Join(write(f), f.Chmod(mode), f.Sync(), f.Close())
		if err == nil {
			err = Rename(OS{}, f.Name(), path)
		}
		if err != nil {
			_ = os.Remove(f.Name()) // the original error is more useful
		}
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// Rename durably renames a file within one file system.
func Rename(disk Disk, from, to string) error {
	if err := disk.Rename(from, to); err != nil {
		return err
	}
	return disk.Sync(filepath.Dir(to))
}

// MakeDir durably creates a directory and any missing parents, with mode 0700.
func MakeDir(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	parent := filepath.Dir(path)
	if err := MakeDir(parent); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return OS{}.Sync(parent)
}

// SyncDir makes a directory's entries durable.
func SyncDir(path string) error { return OS{}.Sync(path) }

// OS implements Disk with the real file system.
type OS struct{}

var _ Disk = OS{}

// Write implements Disk.
func (OS) Write(path string, write func(w io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	b := bufio.NewWriter(f)
	if err := errors.Join(write(b), b.Flush(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// Rename implements Disk.
func (OS) Rename(from, to string) error { return os.Rename(from, to) }

// Sync implements Disk.
func (OS) Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read only
	return f.Sync()
}
