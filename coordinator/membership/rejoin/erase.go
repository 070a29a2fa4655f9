package rejoin

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// IsFinished reports whether the plan has been completed. A nil plan counts as finished.
func (p *Plan) IsFinished() bool {
	if p == nil {
		return true
	}
	_, err := os.Stat(filepath.Join(p.dir, planFile))
	return errors.Is(err, fs.ErrNotExist)
}

// EraseAttempts deletes the student data that was set aside in the data directory dir: that of provisional clusters,
// and the files that a recovery kept. The lists of other writes are kept. It must not be called while an unfinished
// plan needs the files.
func EraseAttempts(dir string) error {
	aside, err := filepath.Glob(filepath.Join(dir, Dir, "*"))
	for _, cluster := range aside {
		for _, name := range []string{stateFile, stateFile + ".new", "raft", "gateway", "stream"} { // "audit" is kept, because it holds only hashed IDs
			err = errors.Join(err, os.RemoveAll(filepath.Join(cluster, name)))
		}
	}
	if err != nil {
		return fmt.Errorf("cannot remove the archived data of the temporary (provisional) cluster that this coordinator left: %w", err)
	}
	return nil
}
