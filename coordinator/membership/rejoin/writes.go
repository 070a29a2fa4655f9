package rejoin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// Write is a record that a user or a job wrote to a provisional cluster and that is not transferred to the older
// cluster. Attempts and blobs are transferred, so they are not Writes.
type Write struct {
	Kind string `json:"kind"` // job | schedule | backfill | model | deployment | journal | silence | drain
	Name string `json:"name"`
	At   int64  `json:"at_ms,omitempty"` // Unix milliseconds; 0 if unknown
	Spec string `json:"spec,omitempty"`  // the job file with which to resubmit it, if any
}

// writesOf returns the writes in a state.
func writesOf(v *state.View) (all []Write) {
	replicas := map[string]bool{} // jobs that belong to deployments, which are not listed separately
	for _, d := range v.Deployments(nil) {
		all = append(all, Write{Kind: "deployment", Name: d.Model, At: d.Started})
		for _, job := range d.Jobs {
			replicas[job] = true
		}
	}
	for _, j := range slices.Backward(v.Jobs(nil, 0)) { // oldest first
		if !replicas[j.ID] {
			all = append(all, Write{Kind: "job", Name: j.ID, At: j.Submitted, Spec: j.Spec})
		}
	}
	for _, s := range v.Schedules(nil) {
		all = append(all, Write{Kind: "schedule", Name: s.Name, Spec: s.Spec})
		for _, b := range v.Backfills(nil, s.Name) {
			all = append(all, Write{Kind: "backfill", Name: b.ID})
		}
	}
	for _, m := range v.Models(nil) {
		if m.Versions == 0 {
			all = append(all, Write{Kind: "model", Name: m.Name})
		}
		for _, n := range v.Versions(nil, m.Name) {
			all = append(all, Write{Kind: "model", Name: fmt.Sprintf("%s@%d", n.Model, n.Version), At: n.Created})
		}
	}
	for _, j := range v.Journals() {
		all = append(all, Write{Kind: "journal", Name: j.Name})
	}
	for _, s := range v.Silences(nil) {
		all = append(all, Write{Kind: "silence", Name: s.ID})
	}
	for _, n := range v.Nodes(nil) {
		if n.Status == wire.NodeDraining || n.KeptDrain != "" {
			all = append(all, Write{Kind: "drain", Name: n.ID})
		}
	}
	return all
}

// writeList writes WritesFile, unless there are no writes.
func (p *Plan) writeList(v *state.View) error {
	all := writesOf(v)
	if len(all) == 0 {
		return nil
	}
	return writeJSON(filepath.Join(p.asideDir(), WritesFile), all)
}

// Writes returns the writes to the provisional cluster, and the path of the file that lists them.
func (p *Plan) Writes() (all []Write, path string, err error) {
	path = filepath.Join(p.asideDir(), WritesFile)
	all, err = readWrites(path)
	return all, path, err
}

// readWrites reads a WritesFile. It returns nil if there is none.
func readWrites(path string) (all []Write, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return all, nil
}

// CountWrites returns the total number of writes in all WritesFiles of a data directory. After dealing with the writes,
// an operator moves the file away, so that they no longer count.
func CountWrites(dir string) (n int, err error) {
	files, err := filepath.Glob(filepath.Join(dir, Dir, "*", WritesFile))
	if err != nil {
		return 0, fmt.Errorf("cannot list the archived writes of the temporary (provisional) cluster that this coordinator left: %w", err)
	}
	for _, path := range files {
		all, err := readWrites(path)
		if err != nil {
			return n, err
		}
		n += len(all)
	}
	return n, nil
}
