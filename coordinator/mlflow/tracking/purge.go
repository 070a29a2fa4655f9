package tracking

import (
	"maps"
	"slices"
)

// Purge removes records for good, with their points and files.
type Purge struct {
	// DeletedBefore removes the experiments, runs and models that were deleted before a time, and the held folders that are not needed.
	DeletedBefore int64 `json:"deleted_before,omitempty"`
	// Datasets are the ids of cohort's data sets that have had forgotten students. Runs that have logged one go, with their models.
	Datasets []string `json:"datasets,omitempty"`
	// Needed are the paths of registered versions. Their files stay, as held folders.
	Needed []string `json:"needed,omitempty"`
}

// Held is a folder of a run or model that is gone. It stays while a registered version has its files there.
type Held struct {
	Path   string `json:"path"`
	Erased bool   `json:"erased,omitempty"` // its run had read data of forgotten students
}

func (h *Held) key() string    { return "held/" + h.Path }
func (h *Held) addTo(s *Store) { s.held[h.Path] = h }

// Encode implements journal.Record.
func (h *Held) Encode() ([]byte, []string, error) { return encodeRecord(h) }

// HeldFolders returns all, in no order.
func (s *Store) HeldFolders() []*Held { return slices.Collect(maps.Values(s.held)) }

// doomed is what a purge removes.
type doomed struct {
	runs        map[*Run]bool // whether it is erased
	models      map[*Model]bool
	experiments []*Experiment
	held        []*Held
}

// Finds reports whether a purge would change anything.
func (s *Store) Finds(c *Purge) bool {
	d := s.findDoomed(c)
	return len(c.Datasets)+len(d.runs)+len(d.models)+len(d.experiments)+len(d.held) > 0
}

func (s *Store) findDoomed(c *Purge) doomed {
	d := doomed{runs: map[*Run]bool{}, models: map[*Model]bool{}}
	isDue := func(deleted int64) bool { return deleted != 0 && deleted < c.DeletedBefore }
	erased, gone := map[string]bool{}, map[string]bool{}
	datasets := erasedSet{}
	for _, id := range c.Datasets {
		datasets.add(id)
	}
	for _, e := range s.experiments {
		if gone[e.ID] = isDue(e.Deleted); gone[e.ID] {
			d.experiments = append(d.experiments, e)
		}
	}
	for _, r := range s.runs {
		if erased[r.ID] = slices.ContainsFunc(r.Datasets, datasets.has); erased[r.ID] || isDue(r.Deleted) {
			d.runs[r] = erased[r.ID]
		} else if gone[r.Experiment] { // it was restored by itself, and keeps its experiment
			gone[r.Experiment] = false
			d.experiments = slices.DeleteFunc(d.experiments, func(e *Experiment) bool { return e.ID == r.Experiment })
		}
	}
	for _, m := range s.models {
		if erased[m.Run] || isDue(m.Deleted) || gone[m.Experiment] {
			d.models[m] = erased[m.Run]
		}
	}
	for _, h := range s.held {
		if !slices.Contains(c.Needed, h.Path) {
			d.held = append(d.held, h)
		}
	}
	return d
}

func (t *tx) purge(c *Purge) {
	d := t.findDoomed(c)
	for _, id := range c.Datasets {
		t.put(&erasedDataset{id})
	}
	for _, h := range d.held {
		delete(t.held, h.Path)
		t.changes.Delete(h.key())
	}
	for _, h := range d.held {
		t.purgeFolder(h.Path, h.Erased, c.Needed)
	}
	for r, erased := range d.runs {
		delete(t.runs, r.ID)
		delete(t.runsOf[r.Experiment], r.ID)
		t.changes.Delete(r.key())
		if folder, ours := PathOf(r.Location); ours {
			t.purgeFolder(folder, erased, c.Needed)
		}
	}
	for m, erased := range d.models {
		delete(t.models, m.ID)
		t.changes.Delete(m.key())
		if folder, ours := PathOf(m.Location); ours {
			t.purgeFolder(folder, erased, c.Needed)
		}
	}
	for _, e := range d.experiments {
		delete(t.experiments, e.ID)
		delete(t.runsOf, e.ID)
		t.changes.Delete(e.key())
	}
}

// purgeFolder deletes the files of a folder, but for those in needed folders below it, which are held from then on.
func (t *tx) purgeFolder(folder string, erased bool, needed []string) {
	if folder == "" { // of an address that a query or dots have bent: the root is nobody's own
		return
	}
	var keep []string
	for _, at := range needed {
		if isIn(at, folder) {
			keep = append(keep, at)
			t.put(&Held{at, erased || t.held[at] != nil && t.held[at].Erased})
		}
	}
	t.deleteFiles(folder, keep)
}
