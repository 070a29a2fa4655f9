package diskwatch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// Probe tests a disk.
type Probe interface {
	// Write writes a few bytes and syncs them.
	Write() error
	Close() error
}

// fileProbe has one open, deleted file on each file system.
type fileProbe []*os.File

// OpenProbe returns a probe of the file systems that hold the directories. It ignores missing directories.
func OpenProbe(dirs ...string) (Probe, error) {
	var p fileProbe
	devices := map[any]bool{}
	for _, dir := range dirs {
		info, err := os.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			if stat, ok := info.Sys().(*syscall.Stat_t); ok && !devices[stat.Dev] {
				devices[stat.Dev] = true
				err = p.add(dir)
			}
		}
		if err != nil && !errors.Is(err, syscall.ENOSPC) { // a coordinator with a full disk must still start
			return nil, errors.Join(fmt.Errorf("create disk probe file: %w", err), p.Close())
		}
	}
	return p, nil
}

func (p *fileProbe) add(dir string) error {
	f, err := os.CreateTemp(dir, ".probe-")
	if err != nil {
		return err
	}
	*p = append(*p, f)
	return os.Remove(f.Name())
}

// Write implements Probe.
func (p fileProbe) Write() (err error) {
	for _, f := range p {
		_, failed := f.WriteAt([]byte{1}, 0)
		err = errors.Join(err, failed, f.Sync())
	}
	return err
}

// Close implements Probe.
func (p fileProbe) Close() (err error) {
	for _, f := range p {
		err = errors.Join(err, f.Close())
	}
	return err
}
