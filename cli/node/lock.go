package node

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"cohort/cli/exitcode"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/durable"
)

// Errors returned by Lock.
var (
	// ErrLocked means that another process is using the data directory.
	ErrLocked error = &exitcode.Error{Code: exitcode.Conflict, Text: "data directory is in use"}
	// ErrDir means that the data directory cannot be created or written to.
	ErrDir = errors.New("data directory cannot be used")
)

// lockFile is the name of the lock file in a data directory.
const lockFile = "lock"

// Directory is a node's data directory, locked by this process. Close releases the lock.
type Directory struct {
	io.Closer
	// Since is when a binary of the current feature level first used the directory. It is reset whenever a binary of
	// another level has used the directory.
	Since time.Time
}

// Lock creates a node's data directory if necessary, and locks it. The lock is held until it is closed or the process
// exits, even by a crash. Every command that writes to a data directory calls Lock first, so Lock also refuses a user
// whose files would lock out the directory's owner.
func Lock(dir string) (*Directory, error) {
	if err := makeDataDir(dir); err != nil {
		return nil, unusableDir(err)
	}
	if err := CheckOwner(dir); err != nil {
		return nil, unusableDir(err)
	}
	f, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, unusableDir(explainDenial(dir, err))
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		holder, _ := io.ReadAll(io.LimitReader(f, 20))
		f.Close() //nolint:errcheck // the lock was never acquired
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, fmt.Errorf("%w: %s is locked by process %s; stop that process or choose another directory", ErrLocked, dir, orUnknown(string(holder)))
		}
		return nil, unusableDir(err)
	}
	since, err := writeLockFile(f)
	if err != nil {
		f.Close() //nolint:errcheck // the first error is returned
		return nil, unusableDir(err)
	}
	return &Directory{f, since}, nil
}

// makeDataDir creates a directory and its missing parents, so that they survive a power cut.
func makeDataDir(dir string) error {
	var missing []string
	for path := filepath.Clean(dir); path != filepath.Dir(path); path = filepath.Dir(path) {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, path)
		}
	}
	err := os.MkdirAll(dir, 0o755)
	for _, path := range missing {
		if err == nil {
			err = durable.SyncDir(filepath.Dir(path))
		}
	}
	return err
}

// Formats of the lock file's two lines. The first line is 20 bytes long and holds the owner's process ID. The second
// line holds a feature level and the value of Directory.Since. A file without that line resets Directory.Since.
const (
	lockHolder = "%-19d\n"
	lockLevel  = "level %d since %d\n"
)

// writeLockFile writes this process's ID and feature level to the lock file, and returns the value for Directory.Since.
func writeLockFile(f *os.File) (time.Time, error) {
	text, err := io.ReadAll(f)
	if badblock.Is(err) { // frees the block; only Directory.Since is lost
		err = f.Truncate(0)
	}
	if err != nil {
		return time.Time{}, err
	}
	_, line, _ := strings.Cut(string(text), "\n")
	var level int
	var since int64
	if _, err := fmt.Sscanf(line, lockLevel, &level, &since); err != nil || level != wire.FeatureLevel {
		since = time.Now().UnixMilli()
	}
	signed := fmt.Sprintf(lockHolder+lockLevel, os.Getpid(), wire.FeatureLevel, since)
	if _, err := f.WriteAt([]byte(signed), 0); err != nil {
		return time.Time{}, err
	}
	return time.UnixMilli(since), f.Truncate(int64(len(signed)))
}

// unusableDir returns an ErrDir with the text of err. It does not wrap err, so that a failure to create the
// directory does not match fs.ErrNotExist.
func unusableDir(err error) error { return fmt.Errorf("%w: %s", ErrDir, err.Error()) }

func orUnknown(pid string) string {
	pid = strings.TrimSpace(pid)
	if pid == "" {
		return "(unknown)"
	}
	return pid
}
