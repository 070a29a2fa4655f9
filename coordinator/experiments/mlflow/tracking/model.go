package tracking

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/experiments/mlflow/search"
	"cohort/coordinator/wire"
)

// versionsTag is the tag that holds a JSON list of the versions registered from a logged model.
const versionsTag = "mlflow.modelVersions"

// Model is a logged model with the latest points of its metrics. The full history is in the journal's series for its
// key.
type Model struct {
	ID         string `json:"id"`
	Experiment string `json:"experiment"`
	Name       string `json:"name"`
	Type       string `json:"type,omitempty"`
	Run        string `json:"run,omitempty"` // ID of the run that produced it
	Status     string `json:"status"`        // PENDING | READY | FAILED
	Location   string `json:"location"`      // artifact location
	Created    int64  `json:"created"`
	Updated    int64  `json:"updated"`
	Deleted    int64  `json:"deleted,omitempty"`

	Metrics []Point  `json:"metrics,omitempty"` // every point has a non-nil Point.Of
	Params  Pairs    `json:"params,omitempty"`
	Tags    Pairs    `json:"tags,omitempty"`
	Read    []string `json:"read,omitempty"` // dataset IDs found in the model's run (see findIDs), copied here when that run is purged
}

// ModelKey returns the journal's key of a logged model.
func ModelKey(id string) string { return "model/" + id }

func (m *Model) key() string    { return ModelKey(m.ID) }
func (m *Model) addTo(s *Store) { s.models[m.ID] = m }

// Encode implements journal.Record.
func (m *Model) Encode() ([]byte, []string, error) { return encodeRecord(m) }

// Lookup implements search.Record. A metric's value is its latest point across all datasets.
func (m *Model) Lookup(f search.Field) (search.Value, bool) {
	switch f.Kind {
	case search.Param:
		return m.Params.Lookup(f.Key)
	case search.Tag:
		return m.Tags.Lookup(f.Key)
	case search.Metric, search.Dataset:
		return m.Latest(func(p Point) bool { return p.Key == f.Key })
	case search.Attribute:
	}
	switch f.Key {
	case "creation_timestamp_ms":
		return search.Number(m.Created)
	case "last_updated_timestamp_ms":
		return search.Number(m.Updated)
	case "model_id":
		return search.Text(m.ID)
	case "experiment_id":
		return search.Text(m.Experiment)
	case "status":
		return search.Text(m.Status)
	case "artifact_location":
		return search.Text(m.Location)
	case "model_type":
		return search.Value{Text: m.Type}, m.Type != ""
	case "source_run_id":
		return search.Value{Text: m.Run}, m.Run != ""
	}
	return search.Text(m.Name)
}

// Latest returns the value of the latest point that the filter function accepts.
func (m *Model) Latest(counts func(Point) bool) (search.Value, bool) {
	var latest *Point
	for k, p := range m.Metrics {
		if counts(p) && (latest == nil || p.isLater(*latest)) {
			latest = &m.Metrics[k]
		}
	}
	if latest == nil {
		return search.Value{}, false
	}
	return search.Number(latest.Value)
}

// Model returns a logged model. It finds a deleted model only if allowDeleted is true.
func (s *Store) Model(id string, allowDeleted bool) (*Model, error) {
	if m := s.models[id]; m != nil && (m.Deleted == 0 || allowDeleted) {
		return m, nil
	}
	return nil, refuseWith(wire.CodeNotFound, "Logged model with ID '%.100s' not found", id)
}

// Models returns all logged models, including deleted models, in unspecified order.
func (s *Store) Models() []*Model { return slices.Collect(maps.Values(s.models)) }

func (t *tx) createModel(m *Model) (*Model, error) {
	e, err := t.activeExperiment(m.Experiment)
	if err := cmp.Or(err, t.checkNotErased(m.Run)); err != nil {
		return nil, err
	}
	if m.Params, err = (Pairs{}).withParams(m.Params, "the model"); err != nil {
		return nil, err
	}
	m.Experiment = e.ID
	m.Location = LocationIn(e.Location, "models/"+m.ID+"/artifacts")
	m.Status = "PENDING"
	m.Created = t.now
	m.Updated = t.now
	m.Tags = Pairs{}.With(m.Tags...)
	t.put(m)
	return m, nil
}

// EditModel changes a logged model. Fields that are not set are left unchanged.
type EditModel struct {
	ID      string `json:"id"`
	Status  string `json:"status,omitempty"`
	Params  Pairs  `json:"params,omitempty"`
	Tags    Pairs  `json:"tags,omitempty"`
	DropTag string `json:"drop_tag,omitempty"`
	Version string `json:"version,omitempty"` // JSON that is added to versionsTag
	Delete  bool   `json:"delete,omitempty"`
}

func (t *tx) editModel(c *EditModel) (*Model, error) {
	old, err := t.Model(c.ID, true)
	if err != nil {
		return nil, err
	}
	m := *old
	if m.Params, err = m.Params.withParams(c.Params, "model "+m.ID); err != nil {
		return nil, err
	}
	var had bool
	m.Tags, had = m.Tags.With(c.Tags...).without(c.DropTag)
	if c.DropTag != "" && !had {
		return nil, refuseWith(wire.CodeNotFound, "No tag with key '%s' in model %s", c.DropTag, m.ID)
	}
	if c.Version != "" {
		m.Tags = m.Tags.With(Pair{versionsTag, appendToList(m.Tags.Get(versionsTag), c.Version)})
	}
	if c.Status != "" || c.Delete {
		m.Status = cmp.Or(c.Status, m.Status)
		m.Deleted = cmp.Or(m.Deleted, t.timeOfDeletion(c.Delete))
		m.Updated = t.now
	}
	t.put(&m)
	return &m, nil
}

// logModelPoints adds each point that names a logged model to that model. If any of the models does not exist, it
// changes nothing.
func (t *tx) logModelPoints(points []Point) error {
	byModel := map[string][]Point{}
	for _, p := range points {
		if p.Of == nil {
			continue
		}
		if _, err := t.Model(p.Model, true); err != nil {
			return err
		}
		byModel[p.Model] = append(byModel[p.Model], p)
	}
	for id, more := range byModel {
		var series []byte
		for _, p := range more {
			series = p.appendTo(series)
		}
		m := *t.models[id]
		m.Metrics = withLatest(m.Metrics, more)
		t.put(&m, series...)
	}
	return nil
}
