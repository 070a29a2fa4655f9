package mlflow

import "cohort/coordinator/mlflow/search"

// All trainings are in the experiment that a client searches if it names none.
const (
	defaultExperimentID   = "0"
	defaultExperimentName = "Default"
)

type experiment struct {
	ID               string `json:"experiment_id"`
	Name             string `json:"name"`
	ArtifactLocation string `json:"artifact_location"`
	Lifecycle        string `json:"lifecycle_stage"`
}

func defaultExperiment() experiment {
	return experiment{ID: defaultExperimentID, Name: defaultExperimentName, ArtifactLocation: artifactScheme + defaultExperimentID, Lifecycle: "active"}
}

// Lookup implements search.Record.
func (e experiment) Lookup(f search.Field) (search.Value, bool) {
	switch f {
	case search.Field{Kind: search.Attribute, Key: "name"}:
		return text(e.Name)
	case search.Field{Kind: search.Attribute, Key: "experiment_id"}:
		return text(e.ID)
	}
	return search.Value{}, false
}

func getExperiment(q *request) (any, error) {
	if q.ExperimentID != defaultExperimentID {
		return nil, notFound("no experiment has the id %q: trainings are in experiment %s", q.ExperimentID, defaultExperimentID)
	}
	return map[string]any{"experiment": defaultExperiment()}, nil
}

func getExperimentByName(q *request) (any, error) {
	if q.ExperimentName != defaultExperimentName {
		return nil, notFound("no experiment is called %q: trainings are in experiment %s", q.ExperimentName, defaultExperimentName)
	}
	return map[string]any{"experiment": defaultExperiment()}, nil
}

func searchExperiments(q *request) (any, error) {
	schema := search.Schema{
		Kinds: []search.Kind{search.Tag}, Texts: []string{"name", "experiment_id"}, Numbers: []string{"creation_time", "last_update_time"},
	}
	all := []experiment{defaultExperiment()}
	if q.asksForDeleted() {
		all = nil
	}
	page, next, err := searchPage(q, schema, all)
	return listReply("experiments", page, next), err
}
