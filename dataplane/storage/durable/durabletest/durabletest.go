// Package durabletest provides a disk that simulates power failures, for durability tests.
package durabletest

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"cohort/dataplane/storage/durable"
)

// ErrPowerCut is the error of every operation after the power was cut.
var ErrPowerCut = errors.New("the power was cut")

// Disk writes real files, so that any code can read them, and tracks which changes are durable.
type Disk struct {
	left    int              // operations left until the power failure
	current map[string]*file // the current files, by path
	names   map[string]*file // the files whose directory entries are durable, by path
}

// file holds a file's current and durable content. It follows the file across renames.
type file struct{ current, durable []byte }

var _ durable.Disk = (*Disk)(nil)

// New returns a disk that loses power after the given number of operations.
func New(operations int) *Disk {
	return &Disk{left: operations, current: map[string]*file{}, names: map[string]*file{}}
}

// Step counts one operation, and returns ErrPowerCut if the power has failed. Tests call it to let the power also fail
// before operations that do not use the disk, such as committing a Raft command.
func (d *Disk) Step() error {
	if d.left == 0 {
		return ErrPowerCut
	}
	d.left--
	return nil
}

// Write implements durable.Disk. Until the next Sync, a power failure leaves the file empty.
func (d *Disk) Write(path string, write func(w io.Writer) error) error {
	if err := d.Step(); err != nil {
		return err
	}
	var b bytes.Buffer
	if err := write(&b); err != nil {
		return err
	}
	if d.current[path] == nil {
		d.current[path] = &file{}
	}
	*d.current[path] = file{current: b.Bytes()}
	return os.WriteFile(path, b.Bytes(), 0o600)
}

// Rename implements durable.Disk.
func (d *Disk) Rename(from, to string) error {
	if err := d.Step(); err != nil {
		return err
	}
	d.current[to] = d.current[from]
	delete(d.current, from)
	return durable.OS{}.Rename(from, to)
}

// Sync implements durable.Disk.
func (d *Disk) Sync(path string) error {
	if err := d.Step(); err != nil {
		return err
	}
	if f := d.current[path]; f != nil {
		f.durable = f.current
		return nil
	}
	for _, names := range []map[string]*file{d.names, d.current} { // copy this directory's entries from d.current to d.names, including deletions
		for at := range names {
			if filepath.Dir(at) != path {
				continue
			}
			d.names[at] = d.current[at]
			if d.current[at] == nil {
				delete(d.names, at)
			}
		}
	}
	return nil
}

// Restart simulates a power failure and a reboot, which discards all changes that are not durable. If keepNames is set,
// directory entries survive anyway, because a file system may write them before Sync. The power never fails again
// afterwards.
func (d *Disk) Restart(t *testing.T, keepNames bool) {
	t.Helper()
	for path := range d.current {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
	}
	if keepNames {
		d.names = d.current
	}
	next := New(-1)
	for path, f := range d.names {
		if err := os.WriteFile(path, f.durable, 0o600); err != nil {
			t.Fatal(err)
		}
		next.current[path] = &file{f.durable, f.durable}
		next.names[path] = next.current[path]
	}
	*d = *next
}
