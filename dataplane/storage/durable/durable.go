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

// Disk is what a durable write needs of a file system. Nothing but Sync makes a change survive a power cut.
type Disk interface {
	// Write creates a file for its owner alone, or replaces its content, by what write writes.
	Write(path string, write func(w io.Writer) error) error
	Rename(from, to string) error
	// Sync makes the content of a file durable, or the names in a folder.
	Sync(path string) error
}

// WriteFile replaces the file at path. Once it has returned without an error, a power cut does not undo it.
func WriteFile(disk Disk, path string, data []byte) error {
	return Replace(disk, path, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// Replace is WriteFile for what does not fit into memory.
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

// ReplaceShared is Replace for a file that several processes may write at once: each writes a file of its own in dir, on
// the same disk, and the last one counts.
func ReplaceShared(dir, path string, mode fs.FileMode, write func(w io.Writer) error) error {
	f, err := os.CreateTemp(dir, ".new-")
	if err == nil {
		err = errors.Join(write(f), f.Chmod(mode), f.Sync(), f.Close())
		if err == nil {
			err = Rename(OS{}, f.Name(), path)
		}
		if err != nil {
			_ = os.Remove(f.Name()) // the first error says more
		}
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// Rename gives a file another name on the same disk, durably.
func Rename(disk Disk, from, to string) error {
	if err := disk.Rename(from, to); err != nil {
		return err
	}
	return disk.Sync(filepath.Dir(to))
}

// MakeFolder creates a folder for its owner alone, with all parents that are missing, durably.
func MakeFolder(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	parent := filepath.Dir(path)
	if err := MakeFolder(parent); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return OS{}.Sync(parent)
}

// SyncFolder makes the names in a folder durable.
func SyncFolder(path string) error { return OS{}.Sync(path) }

// OS is the machine's file system.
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
