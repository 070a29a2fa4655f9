package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"cohort/coordinator/cluster/boltsum"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/durable"
)

// errNoLog means that a directory has no log, and no sign that it ever had a log.
var errNoLog = errors.New("does not contain a coordinator's Raft log")

// verifyLog checks the log file in dir against its checksum. A missing or empty file is corrupt if the member has had
// a log, which either the used argument or a snapshot shows. Otherwise, the error for such a file wraps errNoLog.
func verifyLog(dir string, used bool) error {
	path := filepath.Join(dir, logFile)
	problem := "empty"
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		problem = "missing"
	case err != nil:
		return badblock.Mark(err, ErrCorrupt)
	case info.Size() > 0:
		return boltsum.Verify(path)
	}
	snapshots, err := listSnapshots(filepath.Join(dir, snapshotDir))
	if err != nil {
		return err
	}
	if !used && len(snapshots) == 0 {
		return fmt.Errorf("%s %w: %w", dir, errNoLog, fs.ErrNotExist)
	}
	return fmt.Errorf("%s: %w: the file is %s, but the data directory was used before", path, ErrCorrupt, problem)
}

// listSnapshots returns the IDs of the finished snapshots in a directory, newest first. Unlike the snapshot store, it
// includes snapshots with corrupt metadata.
func listSnapshots(dir string) (ids []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		if _, ok := indexOfSnapshot(e.Name()); ok && e.IsDir() {
			ids = append(ids, e.Name())
		}
	}
	slices.SortFunc(ids, func(a, b string) int {
		indexA, _ := indexOfSnapshot(a)
		indexB, _ := indexOfSnapshot(b)
		return cmp.Or(cmp.Compare(indexB, indexA), cmp.Compare(b, a))
	})
	return ids, nil
}

// writeEmptyLog atomically replaces the log file in dir with a file that has no entries, so that a crash cannot leave
// a partial file. prepare is called before the new file takes effect, and may be nil.
func writeEmptyLog(dir string, keys *atrest.Keyring, prepare func(*store) error) error {
	path := filepath.Join(dir, logFile)
	if err := errors.Join(durable.MakeDir(dir), os.RemoveAll(path+newSuffix)); err != nil {
		return err
	}
	empty, err := openStore(path+newSuffix, keys)
	if err != nil {
		return err
	}
	if prepare != nil {
		err = prepare(empty)
	}
	if err := errors.Join(err, empty.Close()); err != nil {
		return err
	}
	return durable.Rename(durable.OS{}, path+newSuffix, path)
}
