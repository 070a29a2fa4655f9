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

	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable"
)

// Errors of a data folder.
var (
	// ErrLocked says that another process uses the folder.
	ErrLocked = errors.New("data directory is in use")
	// ErrFolder says that the folder cannot be made or written to.
	ErrFolder = errors.New("data directory cannot be used")
)

// Folder is a node's data folder that this process holds.
type Folder struct {
	io.Closer
	// Since is when binaries of this one's feature level began to be the only ones that
	// use the folder.
	Since time.Time
}

// Lock makes a node's data folder if need be and takes it for this process,
// until the lock is closed or the process ends, however it ends.
func Lock(dir string) (*Folder, error) {
	if err := makeDataDir(dir); err != nil {
		return nil, unusableFolder(err)
	}
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, unusableFolder(err)
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		holder, _ := io.ReadAll(io.LimitReader(f, 20))
		f.Close() //nolint:errcheck // never held
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, fmt.Errorf("%w: %s is locked by process %s; stop that process or choose another directory", ErrLocked, dir, orUnknown(string(holder)))
		}
		return nil, unusableFolder(err)
	}
	since, err := signLock(f)
	if err != nil {
		f.Close() //nolint:errcheck // the first error counts
		return nil, unusableFolder(err)
	}
	return &Folder{f, since}, nil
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
			err = durable.SyncFolder(filepath.Dir(path))
		}
	}
	return err
}

// The lock file's first 20 bytes are the holder's number, its second line is since when
// only binaries of a feature level have held it. Those of before wire.LevelVersions write
// the number alone, and so end that time.
const (
	lockHolder = "%-19d\n"
	lockLevel  = "level %d since %d\n"
)

// signLock writes who holds a lock file, and returns since when binaries of this one's feature
// level have been the only ones.
func signLock(f *os.File) (time.Time, error) {
	text, err := io.ReadAll(f)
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

// unusableFolder keeps err's words and not its class: a folder that could not be
// made is no missing file.
func unusableFolder(err error) error { return fmt.Errorf("%w: %s", ErrFolder, err.Error()) }

func orUnknown(pid string) string {
	if pid = strings.TrimSpace(pid); pid == "" {
		return "(unknown)"
	}
	return pid
}
