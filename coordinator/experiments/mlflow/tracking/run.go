package tracking

import (
	"cmp"
	"slices"
	"strings"

	"cohort/coordinator/experiments/mlflow/search"
	"cohort/coordinator/wire"
)

// Tags that the server interprets.
const (
	NameTag    = "mlflow.runName"
	ContextTag = "mlflow.data.context"      // dataset tag that says what the dataset was used for
	modelsTag  = "mlflow.log-model.history" // a JSON list of the models that a 2.x client has logged
)

// Run is a run with the latest point of each metric. The full history is in the journal's series for its key.
type Run struct {
	ID         string `json:"id"`
	Experiment string `json:"experiment"`
	Name       string `json:"name"`
	User       string `json:"user,omitempty"`
	Status     string `json:"status"`
	Location   string `json:"location"` // artifact location
	Start      int64  `json:"start"`
	End        *int64 `json:"end,omitempty"`
	Logged     int64  `json:"logged"` // time of the client's last activity, by the leader's clock
	Deleted    int64  `json:"deleted,omitempty"`

	Metrics  []Point        `json:"metrics,omitempty"`
	Params   Pairs          `json:"params,omitempty"`
	Tags     Pairs          `json:"tags,omitempty"`
	Datasets []DatasetInput `json:"datasets,omitempty"`
	Inputs   []ModelUse     `json:"inputs,omitempty"`
	Outputs  []ModelUse     `json:"outputs,omitempty"`
}

// DatasetInput records that a run read a dataset.
type DatasetInput struct {
	Tags    Pairs   `json:"tags,omitempty"`
	Dataset Dataset `json:"dataset"`
}

// Dataset is a client's description of a dataset. The server does not store the data itself.
type Dataset struct {
	Name       string `json:"name"`
	Digest     string `json:"digest"`
	SourceType string `json:"source_type"`
	Source     string `json:"source"`
	Schema     string `json:"schema,omitempty"`
	Profile    string `json:"profile,omitempty"`
}

// ModelUse records a logged model as an input or output of a run.
type ModelUse struct {
	Model string `json:"model_id"`
	Step  int64  `json:"step,omitempty"`
}

// RunKey returns the journal's key of a run.
func RunKey(id string) string { return "run/" + id }

func (r *Run) key() string { return RunKey(r.ID) }

func (r *Run) addTo(s *Store) {
	if s.runs[r.ID] == nil {
		s.runIndexes[r.ID], s.runsOf[r.Experiment] = len(s.runsOf[r.Experiment]), append(s.runsOf[r.Experiment], nil)
	}
	s.runsOf[r.Experiment][s.runIndexes[r.ID]] = r
	s.runs[r.ID] = r
}

// removeFrom removes the run from s. In s.runsOf, the experiment's last run moves into the gap.
func (r *Run) removeFrom(s *Store) {
	all := s.runsOf[r.Experiment]
	place := s.runIndexes[r.ID]
	last := all[len(all)-1]
	all[place] = last
	s.runIndexes[last.ID] = place
	s.runsOf[r.Experiment] = slices.Delete(all, len(all)-1, len(all))
	delete(s.runs, r.ID)
	delete(s.runIndexes, r.ID)
}

// Encode implements journal.Record.
func (r *Run) Encode() ([]byte, []string, error) { return encodeRecord(r) }

// Lookup implements search.Record.
func (r *Run) Lookup(f search.Field) (search.Value, bool) {
	switch f.Kind {
	case search.Metric:
		if k, ok := slices.BinarySearchFunc(r.Metrics, f.Key, func(p Point, key string) int { return cmp.Compare(p.Key, key) }); ok {
			return search.Number(r.Metrics[k].Value)
		}
	case search.Param:
		return r.Params.Lookup(f.Key)
	case search.Tag:
		return r.Tags.Lookup(f.Key)
	case search.Dataset:
		return r.lookUpDatasets(f.Key)
	case search.Attribute:
		return r.lookUpAttribute(f.Key)
	}
	return search.Value{}, false
}

func (r *Run) lookUpAttribute(key string) (search.Value, bool) {
	switch key {
	case "start_time":
		return search.Number(r.Start)
	case "run_id":
		return search.Text(r.ID)
	case "run_name":
		return search.Text(r.Name)
	case "status":
		return search.Text(r.Status)
	case "user_id":
		return search.Text(r.User)
	case "artifact_uri":
		return search.Text(r.Location)
	}
	if r.End == nil {
		return search.Value{}, false
	}
	return search.Number(*r.End)
}

func (r *Run) lookUpDatasets(key string) (search.Value, bool) {
	var all *search.Value
	for _, in := range r.Datasets {
		v, ok := search.Text(in.Dataset.Name)
		switch key {
		case "digest":
			v.Text = in.Dataset.Digest
		case "context":
			v, ok = in.Tags.Lookup(ContextTag)
		}
		if ok {
			all = &search.Value{Text: v.Text, Next: all}
		}
	}
	if all == nil {
		return search.Value{}, false
	}
	return *all, true
}

// Run returns a run, even if it is deleted.
func (s *Store) Run(id string) (*Run, error) {
	if r := s.runs[id]; r != nil {
		return r, nil
	}
	return nil, refuseWith(wire.CodeNotFound, "Run with id=%.100s not found", id)
}

// AppendRuns appends the runs of an experiment, including deleted runs, in unspecified order.
func (s *Store) AppendRuns(to []*Run, experiment string) []*Run {
	return append(to, s.runsOf[experiment]...)
}

// LocationIn appends a path to an artifact location, preserving the location's query string.
func LocationIn(location, path string) string {
	dir, query, hasQuery := strings.Cut(location, "?")
	dir = strings.TrimSuffix(dir, "/") + "/" + path
	if hasQuery {
		return dir + "?" + query
	}
	return dir
}

func (t *tx) createRun(r *Run) (*Run, error) {
	e, err := t.activeExperiment(r.Experiment)
	if err != nil {
		return nil, err
	}
	r.Experiment = e.ID
	r.Location = LocationIn(e.Location, r.ID+"/artifacts")
	r.Status = "RUNNING"
	r.Logged = t.now
	r.Tags = Pairs{}.With(append(r.Tags, Pair{NameTag, r.Name})...)
	internStrings(nil, r.Tags)
	t.put(r)
	return r, nil
}

// EditRun changes a run atomically. Fields that are not set are left unchanged.
type EditRun struct {
	ID       string         `json:"id"`
	Status   string         `json:"status,omitempty"`
	End      *int64         `json:"end,omitempty"`
	Params   Pairs          `json:"params,omitempty"`
	Tags     Pairs          `json:"tags,omitempty"` // NameTag renames the run
	DropTag  string         `json:"drop_tag,omitempty"`
	Model    string         `json:"model,omitempty"` // JSON that is added to modelsTag
	Datasets []DatasetInput `json:"datasets,omitempty"`
	Inputs   []ModelUse     `json:"inputs,omitempty"`
	Outputs  []ModelUse     `json:"outputs,omitempty"`
	Deleted  *bool          `json:"deleted,omitempty"` // deletes or restores the run; if set, other changes are ignored
}

func (t *tx) editRun(c *EditRun, points []Point) (*Run, error) {
	old, err := t.Run(c.ID)
	if err != nil {
		return nil, err
	}
	r := *old
	internStrings(points, c.Params, c.Tags)
	if c.Deleted != nil {
		r.Deleted = t.timeOfDeletion(*c.Deleted)
		t.put(&r)
		return &r, nil
	}
	if r.Deleted != 0 {
		return nil, refuseInvalid("The run %s must be in the 'active' state, but is deleted: restore it first", r.ID)
	}
	if k := slices.IndexFunc(c.Datasets, func(in DatasetInput) bool { return t.erased.hasAny(findIDs(in)) }); k >= 0 {
		return nil, refuseWith(wire.CodeConflict, "dataset %.100q contained a student who has since been erased: delete this run and use the current version of the dataset",
			c.Datasets[k].Dataset.Name)
	}
	if err := r.edit(c); err != nil {
		return nil, err
	}
	if err := t.logModelPoints(points); err != nil { // modifies the store, so it must be the last step that can fail
		return nil, err
	}
	var series []byte
	for k := range points {
		points[k].Of = nil
		series = points[k].appendTo(series)
	}
	r.Metrics = withLatest(r.Metrics, points)
	r.Logged = t.now
	t.put(&r, series...)
	return &r, nil
}

// edit applies c to a shallow copy of a run, without modifying the data that it shares with the original.
func (r *Run) edit(c *EditRun) (err error) {
	if len(c.Params) > 0 {
		if r.Params, err = r.Params.withParams(c.Params, "run "+r.ID); err != nil {
			return err
		}
	}
	var had bool
	r.Tags, had = r.Tags.With(c.Tags...).without(c.DropTag)
	if c.DropTag != "" && !had {
		return refuseWith(wire.CodeNotFound, "No tag with name: %s in run %s", c.DropTag, r.ID)
	}
	if before := r.Tags.Get(modelsTag); c.Model != "" && !strings.Contains(before, c.Model) {
		r.Tags = r.Tags.With(Pair{modelsTag, appendToList(before, c.Model)})
	}
	r.Name = cmp.Or(r.Tags.Get(NameTag), r.Name)
	r.Status = cmp.Or(c.Status, r.Status)
	r.End = cmp.Or(c.End, r.End)
	for k, in := range c.Datasets {
		c.Datasets[k].Tags = Pairs{}.With(in.Tags...)
	}
	r.Datasets = appendNew(r.Datasets, c.Datasets, func(in DatasetInput) [2]string { return [2]string{in.Dataset.Name, in.Dataset.Digest} })
	itself := func(use ModelUse) ModelUse { return use }
	r.Inputs = appendNew(r.Inputs, c.Inputs, itself)
	r.Outputs = appendNew(r.Outputs, c.Outputs, itself)
	return nil
}

// appendToList appends an element to a JSON list, with Python's spacing. An empty string counts as an empty list.
func appendToList(list, element string) string {
	if before := strings.TrimSuffix(strings.TrimPrefix(list, "["), "]"); before != "" {
		element = before + ", " + element
	}
	return "[" + element + "]"
}

// appendNew returns old followed by the elements of more whose keys are new. It does not modify old.
func appendNew[T any, K comparable](old, more []T, keyOf func(T) K) (all []T) {
	if len(more) == 0 {
		return old
	}
	seen := map[K]bool{}
	return slices.DeleteFunc(slices.Concat(old, more), func(each T) bool {
		again := seen[keyOf(each)]
		seen[keyOf(each)] = true
		return again
	})
}
