// Package rejoin returns a coordinator to an older cluster that still lists it as a member.
//
// A coordinator that has lost its disk bootstraps a new, provisional cluster. When the coordinator
// discovers the older cluster, it rejoins that cluster and moves the provisional cluster's files to
// a separate directory. The attempts that the provisional cluster recorded are sent to the older
// cluster, and all other writes are listed for the operator.
package rejoin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"cohort/coordinator/cluster/state"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/durable"
)

// Names of files and directories in a data directory. A finished plan is moved into Dir. Only EraseAttempts deletes
// files in Dir.
const (
	planFile = "rejoin.json"
	// NextDir holds the certificate from the older cluster and its key. When the provisional cluster is set aside,
	// these files replace the files of the same name in the data directory.
	NextDir = "rejoin"
	// Dir has one subdirectory for each cluster that was set aside, named after the cluster.
	Dir = "set-aside"

	// stateFile holds the last state of a cluster that was set aside, in that cluster's subdirectory.
	stateFile = "state.jsonl"
	// WritesFile, in the same subdirectory, lists the writes that the older cluster lacks. It does not exist if there
	// are none.
	WritesFile = "writes.json"
)

// clusterDirs returns the subdirectories of a data directory that are specific to one cluster. Blobs are not
// included, because they are content-addressed and the other coordinators copy any that they lack. The signing key is
// not included either, because it belongs to the coordinator.
func clusterDirs() []string { return []string{"raft", "gateway", "stream", "audit"} }

// Plan describes how a coordinator rejoins an older cluster. It is stored in the data directory before any file is
// moved, so that a killed coordinator can resume it.
type Plan struct {
	Cluster string   `json:"cluster"` // name of the cluster to rejoin
	Join    []string `json:"join"`    // API addresses of its coordinators, HOST:PORT
	From    string   `json:"from"`    // name of the provisional cluster
	Moved   bool     `json:"moved"`   // the provisional cluster's files have been moved

	Keys *atrest.Keyring `json:"-"` // the data directory's keys, which encrypt the state that is set aside

	dir string // the data directory
}

// Start saves the plan and sets aside the provisional cluster's files in the data directory dir. The caller must have
// closed everything that uses them. v is the provisional cluster's last state.
func (p Plan) Start(dir string, v *state.View) error {
	p.dir = dir
	p.Moved = false
	if err := os.MkdirAll(p.asideDir(), 0o700); err != nil {
		return fmt.Errorf("cannot archive the data of the temporary (provisional) cluster that this coordinator is leaving: %w", err)
	}
	err := durable.Replace(durable.OS{}, filepath.Join(p.asideDir(), stateFile), func(w io.Writer) error {
		encrypted, err := p.Keys.Keys().NewWriter(w)
		if err != nil {
			return err
		}
		_, err = v.WriteTo(encrypted)
		return errors.Join(err, encrypted.Close())
	})
	if err != nil {
		return err
	}
	if err := p.writeList(v); err != nil {
		return err
	}
	if err := p.save(); err != nil {
		return err
	}
	return p.moveDirs()
}

// Resume reads the unfinished plan in a data directory and moves the files that have not been moved yet. It returns nil
// if there is no plan. It must be called before anything in the directory is opened.
func Resume(dir string) (*Plan, error) {
	text, err := os.ReadFile(filepath.Join(dir, planFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // a missing plan is not an error
	}
	if err != nil {
		return nil, fmt.Errorf("read rejoin plan: %w", err)
	}
	p := &Plan{dir: dir}
	if err := json.Unmarshal(text, p); err != nil {
		return nil, fmt.Errorf("read %s: %w", filepath.Join(dir, planFile), err)
	}
	return p, p.moveDirs()
}

// Finish marks the plan as finished. Call it only after the older cluster has acknowledged all attempts and has made
// the coordinator a voter.
func (p *Plan) Finish() error {
	if err := os.Rename(filepath.Join(p.dir, planFile), filepath.Join(p.asideDir(), planFile)); err != nil {
		return fmt.Errorf("finish rejoin plan: %w", err)
	}
	return durable.SyncDir(p.dir)
}

// asideDir returns the directory that the provisional cluster's files are moved to.
func (p *Plan) asideDir() string { return filepath.Join(p.dir, Dir, p.From) }

func (p *Plan) save() error {
	return writeJSON(filepath.Join(p.dir, planFile), p)
}

// moveDirs moves the provisional cluster's remaining subdirectories out of the way. A killed process may already
// have moved some of them. Nothing in the data directory may be opened until it returns, because new files would be
// moved too.
func (p *Plan) moveDirs() error {
	if p.Moved {
		return nil
	}
	for _, part := range clusterDirs() {
		err := os.Rename(filepath.Join(p.dir, part), filepath.Join(p.asideDir(), part))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("archive the directory %s: %w", part, err)
		}
	}
	if err := p.moveNextFiles(); err != nil {
		return err
	}
	if err := errors.Join(durable.SyncDir(p.asideDir()), durable.SyncDir(p.dir)); err != nil {
		return fmt.Errorf("cannot archive the data of the temporary (provisional) cluster that this coordinator is leaving: %w", err)
	}
	p.Moved = true
	return p.save()
}

// moveNextFiles moves the files in NextDir into the data directory, unless an earlier call has done so.
func (p *Plan) moveNextFiles() error {
	next := filepath.Join(p.dir, NextDir)
	files, err := os.ReadDir(next)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, f := range files {
		err = errors.Join(err, os.Rename(filepath.Join(next, f.Name()), filepath.Join(p.dir, f.Name())))
	}
	if err := errors.Join(err, os.Remove(next)); err != nil {
		return fmt.Errorf("cannot move the files for rejoining the older cluster into the data directory: %w", err)
	}
	return nil
}
