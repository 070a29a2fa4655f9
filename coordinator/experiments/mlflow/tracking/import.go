package tracking

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/wire"
)

// Import is a change that copies a record from an MLflow server. Exactly one of its pointers is set.
//
// The record has the source server's ID, parameters and tags sorted by key, and no metrics. In a run or model,
// Experiment is the ID in cohort, and Location is set only if the files stay outside cohort. A nonzero deletion time is
// replaced with the time of the import.
type Import struct {
	Experiment *Experiment `json:"experiment,omitempty"`
	Run        *Run        `json:"run,omitempty"`
	Model      *Model      `json:"model,omitempty"`
	Overwrite  bool        `json:"overwrite,omitempty"`
}

// Imported is the result of importing an item.
type Imported struct {
	Verdict  Verdict `json:"verdict"`
	ID       string  `json:"id,omitempty"`       // cohort's ID of an imported experiment
	Merged   bool    `json:"merged,omitempty"`   // the experiment was merged into a cohort experiment with the same name
	Location string  `json:"location,omitempty"` // artifact location of a run or model

	writes []record
}

// Writes reports whether a planned import has to be committed.
func (i *Imported) Writes() bool { return len(i.writes) > 0 }

// Plan returns the effect that an import would have at time now. It changes neither the store nor c.
func (s *Store) Plan(c *Import, now int64) (*Imported, error) {
	switch {
	case c.Experiment != nil:
		return s.planExperiment(*c.Experiment, c.Overwrite, now)
	case c.Run != nil:
		return s.planRun(*c.Run, c.Overwrite, now)
	case c.Model != nil:
		return s.planModel(*c.Model, c.Overwrite)
	}
	return nil, refuseInvalid("the import request contains no experiment, run or logged model")
}

func (t *tx) importRecord(c *Import) (*Imported, error) {
	if c.Run != nil {
		internStrings(nil, c.Run.Params, c.Run.Tags)
	}
	plan, err := t.Plan(c, t.now)
	if err != nil {
		return nil, err
	}
	for _, r := range plan.writes {
		t.put(r)
	}
	return plan, nil
}

// importedDeletion returns the value of Deleted for an imported record. The retention period begins with the first
// import that finds the record deleted.
func importedDeletion(deleted bool, before, now int64) int64 {
	if !deleted {
		return 0
	}
	return cmp.Or(before, max(now, 1))
}

func (e *Experiment) digest() string {
	if e == nil {
		return ""
	}
	return Digest(Experiment{Name: e.Name, Tags: e.Tags, Deleted: min(e.Deleted, 1)})
}

func (s *Store) planExperiment(e Experiment, overwrite bool, now int64) (*Imported, error) {
	// Identify the source's experiment by its ID and creation time, which stay the same if the server's URL changes.
	// Old experiments have no creation time, so add their name.
	owner := "experiment/" + Digest(e.ID, e.Created)
	if e.Created == 0 {
		owner += Digest(e.Name)
	}
	o := s.Origin(owner, "")
	namesake := s.ExperimentNamed(e.Name)
	switch {
	case o == nil && namesake == nil:
		return s.planNewExperiment(e, owner, now), nil
	case o == nil && namesake.Deleted != 0:
		return nil, refuseWith(CodeExists, "cohort has a deleted experiment with this name: restore it, or import this experiment under another name with --rename")
	case o == nil:
		return s.planMerge(e, Origin{Owner: owner, Experiment: namesake.ID, Merged: true, Digest: Digest(Pairs{})}, overwrite), nil
	case o.Merged:
		return s.planMerge(e, *o, overwrite), nil
	}
	old := s.experiments[o.Experiment]
	plan := &Imported{Verdict: o.Decide(old.digest(), e.digest(), overwrite), ID: o.Experiment}
	if plan.Verdict != Copied {
		return plan, nil
	}
	if namesake != nil && namesake != old {
		return nil, refuseWith(CodeExists, "the experiment's new name is already used by experiment %s in cohort: choose another name with --rename", namesake.ID)
	}
	e.ID = old.ID
	e.Location = old.Location
	e.Deleted = importedDeletion(e.Deleted != 0, old.Deleted, now)
	plan.writes = []record{&e, &Origin{Owner: owner, Experiment: e.ID, Digest: e.digest()}}
	return plan, nil
}

// planNewExperiment plans the import of an experiment that cohort does not have. It keeps the source's ID if that ID is
// a number that is still available in cohort.
func (s *Store) planNewExperiment(e Experiment, owner string, now int64) *Imported {
	plan := &Imported{Verdict: Copied}
	if id, _ := strconv.Atoi(e.ID); strconv.Itoa(id) != e.ID || id <= s.lastID.Experiment || s.importedIDs[e.ID] {
		e.ID = strconv.Itoa(s.nextExperimentID())
	}
	e.Location = Scheme + e.ID
	e.Deleted = importedDeletion(e.Deleted != 0, 0, now)
	plan.writes = []record{&e, &Origin{Owner: owner, Experiment: e.ID, Digest: e.digest()}}
	plan.ID = e.ID
	return plan
}

// planMerge adds the source's tags to an experiment that cohort already had. All other fields stay as they are.
func (s *Store) planMerge(e Experiment, o Origin, overwrite bool) *Imported {
	plan := &Imported{Verdict: Deleted, ID: o.Experiment, Merged: true}
	old := s.experiments[o.Experiment]
	if old == nil {
		return plan
	}
	merged := *old
	incoming := Digest(append(Pairs{}, e.Tags...))
	merged.Tags = old.Tags.With(e.Tags...)
	losesNothing := slices.Equal(merged.Tags, merged.Tags.With(old.Tags...))
	plan.Verdict = o.Decide(Digest(append(Pairs{}, old.Tags...)), incoming, overwrite || losesNothing)
	if plan.Verdict == Copied {
		o.Digest = incoming
		plan.writes = []record{&merged}
	}
	if plan.Verdict == Copied || s.Origin(o.Owner, "") == nil {
		plan.writes = append(plan.writes, &o)
	}
	return plan
}

// digest returns a hash of the run's content. It omits the metrics, because points are only added and cannot conflict.
func (r *Run) digest() string {
	if r == nil {
		return ""
	}
	content := *r
	content.Metrics = nil
	content.Logged = 0
	content.Deleted = min(r.Deleted, 1)
	return Digest(content)
}

// importedLocation chooses the artifact location of an imported record. incoming is its external location, if any,
// before is its current location, and own is its directory in cohort. Files that were once copied to cohort stay there,
// even if the source can no longer serve them.
func importedLocation(incoming, before, own string) string {
	if before == own {
		return own
	}
	return cmp.Or(incoming, own)
}

func refuseTakenID(id string) error {
	return refuseWith(CodeExists, "the ID %s is taken by a record that was created in cohort", id)
}

func (s *Store) planRun(r Run, overwrite bool, now int64) (*Imported, error) {
	o := s.Origin(r.key(), "")
	old := s.runs[r.ID]
	before := Run{Experiment: r.Experiment}
	if old != nil {
		before = *old
	}
	switch erased := s.erased.hasAny(findIDs(r.Datasets...)); {
	case s.gone[r.ID]:
		return &Imported{Verdict: Erased}, nil
	case old != nil && o == nil:
		return nil, refuseTakenID(r.ID)
	case old != nil && erased:
		return nil, refuseWith(wire.CodeConflict, "since the last import, the run has logged a dataset that contained an erased student: delete the run")
	case erased:
		return &Imported{Verdict: Erased, writes: []record{&erasedOwner{r.ID}}}, nil // the tombstone also rejects the run's models and files
	}
	r.Experiment = before.Experiment
	r.Location = importedLocation(r.Location, before.Location, Scheme+r.Experiment+"/"+r.ID+"/artifacts")
	e := s.experiments[r.Experiment]
	if e == nil {
		return &Imported{Verdict: Deleted, Location: r.Location}, nil
	}
	restored := old != nil && old.Deleted == 0 // a run that was restored individually stays active even if its experiment is deleted
	r.Metrics = before.Metrics
	r.Deleted = importedDeletion(r.Deleted != 0 || (e.Deleted != 0 && !restored), before.Deleted, now)
	r.Logged = max(before.Logged, min(*cmp.Or(r.End, &r.Start), now))
	plan := &Imported{Verdict: o.Decide(old.digest(), r.digest(), overwrite), Location: cmp.Or(before.Location, r.Location)}
	if plan.Verdict == Copied {
		plan.Location = r.Location
		plan.writes = []record{&r, &Origin{Owner: r.key(), Digest: r.digest()}}
	}
	if plan.Verdict == Conflict {
		plan.writes = planDatasets(before, r.Datasets)
	}
	return plan, nil
}

// planDatasets returns a copy of r with the missing inputs added, as a list of records to write, or nil if none are
// missing. This is needed even if the run's import has a conflict, because the source's new files are still copied, and
// an erasure finds them through the run's datasets.
func planDatasets(r Run, inputs []DatasetInput) []record {
	known := len(r.Datasets)
	r.Datasets = slices.Clip(r.Datasets)
	for _, in := range inputs {
		if !slices.ContainsFunc(r.Datasets, func(had DatasetInput) bool { return had.Dataset == in.Dataset }) {
			r.Datasets = append(r.Datasets, in)
		}
	}
	if len(r.Datasets) == known {
		return nil
	}
	return []record{&r}
}

func (m *Model) digest() string {
	if m == nil {
		return ""
	}
	content := *m
	content.Metrics = nil
	content.Read = nil
	content.Deleted = min(m.Deleted, 1)
	return Digest(content)
}

func (s *Store) planModel(m Model, overwrite bool) (*Imported, error) {
	o := s.Origin(m.key(), "")
	old := s.models[m.ID]
	before := Model{Experiment: m.Experiment}
	if old != nil {
		before = *old
	}
	switch {
	case s.gone[m.ID] || s.gone[m.Run]:
		return &Imported{Verdict: Erased}, nil
	case old != nil && o == nil:
		return nil, refuseTakenID(m.ID)
	}
	m.Experiment = before.Experiment
	m.Metrics = before.Metrics
	m.Read = before.Read
	m.Deleted = 0
	m.Location = importedLocation(m.Location, before.Location, Scheme+m.Experiment+"/models/"+m.ID+"/artifacts")
	if s.experiments[m.Experiment] == nil {
		return &Imported{Verdict: Deleted, Location: m.Location}, nil
	}
	plan := &Imported{Verdict: o.Decide(old.digest(), m.digest(), overwrite), Location: cmp.Or(before.Location, m.Location)}
	if plan.Verdict == Copied {
		plan.Location = m.Location
		plan.writes = []record{&m, &Origin{Owner: m.key(), Digest: m.digest()}}
	}
	return plan, nil
}

// importedOwner returns the imported run or logged model with the given key.
func (s *Store) importedOwner(key string) (*Run, *Model, error) {
	_, id, _ := strings.Cut(key, "/")
	r := s.runs[id]
	m := s.models[id]
	if s.Origin(key, "") != nil && (r != nil || m != nil) {
		return r, m, nil
	}
	return nil, nil, refuseWith(wire.CodeNotFound, "%.100s has not been imported, or was deleted", key)
}

// importPoints appends points to the run or model o.Owner, even if it is deleted, and stores the Origin.
func (t *tx) importPoints(o *Origin, points []Point) error {
	run, model, err := t.importedOwner(o.Owner)
	if err != nil {
		return err
	}
	internStrings(points)
	var series []byte
	var latest int64
	for _, p := range points {
		series = p.appendTo(series)
		latest = max(latest, p.Time)
	}
	if run != nil {
		r := *run
		r.Metrics = withLatest(r.Metrics, points)
		r.Logged = max(r.Logged, min(latest, t.now))
		t.put(&r, series...)
	} else {
		m := *model
		m.Metrics = withLatest(m.Metrics, points)
		t.put(&m, series...)
	}
	t.put(o)
	return nil
}

// ImportFile copies an artifact from an MLflow server.
type ImportFile struct {
	File
	Owner     string `json:"owner"` // the value of Origin.Owner
	Stamp     string `json:"stamp,omitempty"`
	Overwrite bool   `json:"overwrite,omitempty"`
}

func (f *File) digest() string {
	if f == nil {
		return ""
	}
	return Digest(f)
}

func (t *tx) importFile(c *ImportFile) (*Imported, error) {
	if _, _, err := t.importedOwner(c.Owner); err != nil && !strings.HasPrefix(c.Owner, DirectoryKey("")) {
		return nil, err
	}
	f := c.File
	o := &Origin{Owner: c.Owner, Part: FilePart(f.Path), Digest: f.digest(), Stamp: c.Stamp}
	verdict := t.Origin(o.Owner, o.Part).Decide(t.File(f.Path).digest(), o.Digest, c.Overwrite)
	if verdict == Copied {
		if err := t.checkFile(&f); err != nil {
			return nil, err
		}
		t.put(&f)
	}
	if verdict != Conflict {
		t.put(o)
	}
	return &Imported{Verdict: verdict}, nil
}
