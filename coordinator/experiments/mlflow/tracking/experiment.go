package tracking

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"cohort/coordinator/experiments/mlflow/search"
	"cohort/coordinator/wire"
)

// DefaultExperiment is the ID of the experiment that clients use by default. It also contains cohort's training runs.
const DefaultExperiment = "0"

// Experiment is a group of runs.
type Experiment struct {
	ID       string `json:"experiment_id"`
	Name     string `json:"name"`
	Location string `json:"artifact_location"`
	Created  int64  `json:"creation_time,omitempty"` // all times are in Unix milliseconds
	Updated  int64  `json:"last_update_time,omitempty"`
	Deleted  int64  `json:"deleted_time,omitempty"` // 0 unless deleted
	Tags     Pairs  `json:"tags,omitempty"`
}

func (e *Experiment) key() string    { return "experiment/" + e.ID }
func (e *Experiment) addTo(s *Store) { s.experiments[e.ID] = e }

// Encode implements journal.Record.
func (e *Experiment) Encode() ([]byte, []string, error) { return encodeRecord(e) }

// Lookup implements search.Record.
func (e *Experiment) Lookup(f search.Field) (search.Value, bool) {
	switch {
	case f.Kind == search.Tag:
		return e.Tags.Lookup(f.Key)
	case f.Key == "experiment_id":
		id, _ := strconv.Atoi(e.ID)
		return search.Value{Text: e.ID, Number: float64(id)}, true // filtered as a string, but sorted as a number
	case f.Key == "creation_time":
		return search.Number(e.Created)
	case f.Key == "last_update_time":
		return search.Number(e.Updated)
	}
	return search.Text(e.Name)
}

// counter stores the last generated experiment ID, so that IDs are never reused.
type counter struct {
	Experiment int `json:"experiment"`
}

func (*counter) key() string      { return "counter" }
func (c *counter) addTo(s *Store) { s.lastID = *c }

// Encode implements journal.Record.
func (c *counter) Encode() ([]byte, []string, error) { return encodeRecord(c) }

// Experiment returns an experiment, even if it is deleted. An empty ID selects the default experiment.
func (s *Store) Experiment(id string) (*Experiment, error) {
	if e := s.experiments[cmp.Or(id, DefaultExperiment)]; e != nil {
		return e, nil
	}
	return nil, refuseWith(wire.CodeNotFound, "No Experiment with id=%.100s exists", id)
}

// ExperimentNamed returns the experiment with the given name, even if it is deleted, or nil if there is none.
func (s *Store) ExperimentNamed(name string) *Experiment {
	for _, e := range s.experiments {
		if e.Name == name {
			return e
		}
	}
	return nil
}

// Experiments returns all experiments, in unspecified order.
func (s *Store) Experiments() []*Experiment { return slices.Collect(maps.Values(s.experiments)) }

func (t *tx) activeExperiment(id string) (*Experiment, error) {
	e, err := t.Experiment(id)
	if err == nil && e.Deleted != 0 {
		err = refuseInvalid("The experiment %s must be in the 'active' state, but is deleted: restore it first", e.ID)
	}
	return e, err
}

func (t *tx) checkNameIsFree(name string) error {
	switch other := t.ExperimentNamed(name); {
	case other == nil:
		return nil
	case other.Deleted != 0:
		return refuseWith(CodeExists, "Experiment(name=%s) already exists, and is deleted: restore it, or choose another name", name)
	}
	return refuseWith(CodeExists, "Experiment(name=%s) already exists", name)
}

// nextExperimentID returns the lowest ID above s.lastID that no imported experiment has used.
func (s *Store) nextExperimentID() int {
	id := s.lastID.Experiment + 1
	for s.importedIDs[strconv.Itoa(id)] {
		id++
	}
	return id
}

func (t *tx) createExperiment(e *Experiment) (*Experiment, error) {
	if err := t.checkNameIsFree(e.Name); err != nil {
		return nil, err
	}
	t.put(&counter{t.nextExperimentID()})
	e.ID = strconv.Itoa(t.lastID.Experiment)
	e.Created = t.now
	e.Updated = t.now
	e.Tags = Pairs{}.With(e.Tags...)
	e.Location = cmp.Or(e.Location, Scheme+e.ID)
	t.put(e)
	return e, nil
}

// EditExperiment changes an experiment. Fields that are not set are left unchanged.
type EditExperiment struct {
	ID      string `json:"id"`
	Name    string `json:"name,omitempty"`
	Tags    Pairs  `json:"tags,omitempty"`
	DropTag string `json:"drop_tag,omitempty"`
	Deleted *bool  `json:"deleted,omitempty"` // also deletes or restores its runs; if set, other changes are ignored
}

func (t *tx) editExperiment(c *EditExperiment) (*Experiment, error) {
	if c.Deleted != nil {
		return t.setExperimentDeleted(c.ID, *c.Deleted)
	}
	old, err := t.activeExperiment(c.ID)
	if err != nil {
		return nil, err
	}
	e := *old
	if c.Name != "" && c.Name != e.Name {
		if err := t.checkNameIsFree(c.Name); err != nil {
			return nil, err
		}
		e.Name = c.Name
		e.Updated = t.now
	}
	var had bool
	e.Tags, had = e.Tags.With(c.Tags...).without(c.DropTag)
	if c.DropTag != "" && !had {
		return nil, refuseWith(wire.CodeNotFound, "No tag with name: %s in experiment %s", c.DropTag, e.ID)
	}
	t.put(&e)
	return &e, nil
}

func (t *tx) setExperimentDeleted(id string, deleted bool) (*Experiment, error) {
	old, err := t.Experiment(id)
	switch {
	case err != nil:
		return nil, err
	case deleted == (old.Deleted != 0):
		return nil, refuseWith(wire.CodeNotFound, "No Experiment with id=%s exists that is %s", old.ID, Lifecycle(t.timeOfDeletion(!deleted)))
	case old.ID == DefaultExperiment:
		return nil, refuseInvalid("experiment %s contains cohort training runs and cannot be deleted: delete its runs instead", old.ID)
	}
	e := *old
	e.Deleted = t.timeOfDeletion(deleted)
	e.Updated = t.now
	t.put(&e)
	for _, r := range t.AppendRuns(nil, e.ID) {
		changed := *r
		changed.Deleted = e.Deleted
		t.put(&changed)
	}
	return &e, nil
}

// timeOfDeletion returns the value of Deleted for a record that is being deleted or restored.
func (t *tx) timeOfDeletion(deleted bool) int64 {
	if deleted {
		return max(t.now, 1)
	}
	return 0
}

// Lifecycle returns MLflow's lifecycle stage for a record's Deleted value.
func Lifecycle(deleted int64) string {
	if deleted != 0 {
		return "deleted"
	}
	return "active"
}
