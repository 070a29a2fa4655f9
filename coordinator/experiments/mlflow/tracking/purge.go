package tracking

import (
	"maps"
	"slices"
	"strings"
)

// Purge permanently removes records, with their points and files. Every purge also removes the files in Held
// directories that no registered version needs any more.
type Purge struct {
	// DeletedBefore removes the experiments, runs and models that were deleted before a time.
	DeletedBefore int64 `json:"deleted_before,omitempty"`
	// Datasets lists the IDs of cohort datasets that contained erased students. Runs that logged any of them are
	// removed, along with their models.
	Datasets []string `json:"datasets,omitempty"`
	// Needed lists the artifact paths of registered versions. Files under these paths are kept; see Held.
	Needed []string `json:"needed,omitempty"`
}

// Held is the artifact directory of a purged run or model. The directory is kept while registered versions need its
// files.
type Held struct {
	Path string   `json:"path"`
	Read []string `json:"read,omitempty"` // dataset IDs found in the run; see findIDs
}

func (h *Held) key() string    { return "held/" + h.Path }
func (h *Held) addTo(s *Store) { s.held[h.Path] = h }

// Encode implements journal.Record.
func (h *Held) Encode() ([]byte, []string, error) { return encodeRecord(h) }

// LearnedDirs returns the paths of the Held directories whose runs used data of erased students, in unspecified
// order.
func (s *Store) LearnedDirs() (paths []string) {
	for _, h := range s.held {
		if s.erased.hasAny(h.Read) {
			paths = append(paths, h.Path)
		}
	}
	return paths
}

// purgeSet lists the records that a purge removes.
type purgeSet struct {
	runs        []*Run
	models      []*Model
	experiments map[string]*Experiment
}

// WouldPurge reports whether a purge would change anything.
func (s *Store) WouldPurge(c *Purge) bool {
	d := s.findPurgeSet(c)
	for _, h := range s.held {
		if slices.ContainsFunc(s.FilesIn(h.Path), func(f *File) bool { return !isInAny(f.Path, c.Needed) }) {
			return true
		}
	}
	return len(c.Datasets)+len(d.runs)+len(d.models)+len(d.experiments) > 0
}

// readBy returns the dataset IDs found in the run that produced a model; see findIDs.
func (s *Store) readBy(m *Model) []string {
	if r := s.runs[m.Run]; r != nil {
		return findIDs(r.Datasets...)
	}
	return m.Read
}

func (s *Store) findPurgeSet(c *Purge) purgeSet {
	d := purgeSet{experiments: map[string]*Experiment{}}
	isDue := func(deleted int64) bool { return deleted != 0 && deleted < c.DeletedBefore }
	erasing := len(c.Datasets) > 0
	for _, e := range s.experiments {
		if isDue(e.Deleted) {
			d.experiments[e.ID] = e
		}
	}
	for _, r := range s.runs {
		if isDue(r.Deleted) || (erasing && s.erased.hasAny(findIDs(r.Datasets...))) {
			d.runs = append(d.runs, r)
		} else {
			delete(d.experiments, r.Experiment) // an individually restored run keeps its experiment from being purged
		}
	}
	for _, m := range s.models {
		if isDue(m.Deleted) || d.experiments[m.Experiment] != nil || (erasing && s.erased.hasAny(s.readBy(m))) {
			d.models = append(d.models, m)
		}
	}
	return d
}

func (t *tx) purge(c *Purge) {
	for _, id := range c.Datasets {
		t.put(&erasedDataset{id})
	}
	d := t.findPurgeSet(c)
	for _, m := range d.models {
		t.release(m, m.ID, m.Location, t.readBy(m))
		delete(t.models, m.ID)
	}
	read := map[string][]string{}
	for _, r := range d.runs {
		read[r.ID] = findIDs(r.Datasets...)
		t.release(r, r.ID, r.Location, read[r.ID])
		r.removeFrom(t.Store)
	}
	for _, m := range t.Models() { // a model that outlives its run keeps the run's dataset IDs for later erasures
		if updated := *m; len(read[m.Run]) > 0 {
			updated.Read = read[m.Run]
			t.put(&updated)
		}
	}
	for _, e := range d.experiments {
		delete(t.experiments, e.ID)
		delete(t.runsOf, e.ID)
		t.changes.Delete(e.key())
	}
	for _, h := range slices.Collect(maps.Values(t.held)) {
		t.deleteFiles(h.Path, c.Needed)
		if len(t.FilesIn(h.Path)) == 0 {
			delete(t.held, h.Path)
			t.changes.Delete(h.key())
		}
	}
}

// release reports the deletion of a run or model to the journal, and leaves a tombstone if it used an erased dataset.
// If its artifact directory is on this server and has files, release records the directory as Held.
func (t *tx) release(r record, id, location string, read []string) {
	t.changes.Delete(r.key())
	t.dropOriginParts(r.key())
	if t.erased.hasAny(read) {
		t.put(&erasedOwner{id})
	}
	if dir, ours := PathOf(location); ours && strings.HasSuffix(dir, id+"/artifacts") && len(t.FilesIn(dir)) > 0 {
		t.put(&Held{dir, read})
	}
}
