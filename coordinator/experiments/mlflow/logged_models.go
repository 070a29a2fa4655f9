package mlflow

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"cohort/coordinator/experiments/mlflow/search"
	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service/route"
)

// loggedModelStatuses maps the protocol's status names to the stored statuses of a logged model.
var loggedModelStatuses = map[string]string{ //nolint:gochecknoglobals // read only
	"LOGGED_MODEL_PENDING": "PENDING", "LOGGED_MODEL_READY": "READY", "LOGGED_MODEL_UPLOAD_FAILED": "FAILED",
}

type loggedModelReply struct {
	Info struct {
		ID          string         `json:"model_id"`
		Experiment  string         `json:"experiment_id"`
		Name        string         `json:"name"`
		Created     int64          `json:"creation_timestamp_ms"`
		Updated     int64          `json:"last_updated_timestamp_ms"`
		ArtifactURI string         `json:"artifact_uri"`
		Status      string         `json:"status"`
		Type        string         `json:"model_type,omitempty"`
		Run         string         `json:"source_run_id,omitempty"`
		Tags        tracking.Pairs `json:"tags,omitempty"`
	} `json:"info"`
	Data struct {
		Params  tracking.Pairs   `json:"params,omitempty"`
		Metrics []tracking.Point `json:"metrics,omitempty"`
	} `json:"data"`
}

// describeLoggedModel returns a logged model with the full history of its metrics.
func (s *server) describeLoggedModel(ctx context.Context, m *tracking.Model) (reply loggedModelReply, err error) {
	info := &reply.Info
	info.ID = m.ID
	info.Experiment = m.Experiment
	info.Run = m.Run
	info.Name = m.Name
	info.Type = m.Type
	info.Created = m.Created
	info.Updated = m.Updated
	info.ArtifactURI = m.Location
	info.Tags = m.Tags
	reply.Data.Params = m.Params
	for name, status := range loggedModelStatuses {
		if status == m.Status {
			info.Status = name
		}
	}
	series, err := s.journal.Series(ctx, tracking.ModelKey(m.ID))
	if err == nil {
		reply.Data.Metrics, err = tracking.History(series, "")
	}
	return reply, err
}

func (s *server) replyLoggedModel(ctx context.Context, m *tracking.Model, failed error) (any, error) {
	if failed != nil {
		return nil, failed
	}
	reply, err := s.describeLoggedModel(ctx, m)
	return map[string]any{"model": reply}, err
}

func (s *server) findLoggedModel(ctx context.Context, id string, allowDeleted bool) (*tracking.Model, error) {
	return readStore(ctx, s, func(store *tracking.Store) (*tracking.Model, error) { return store.Model(id, allowDeleted) })
}

func (s *server) getLoggedModel(q *request) (any, error) {
	m, err := s.findLoggedModel(q.http.Context(), q.http.PathValue("model"), strings.EqualFold(q.http.URL.Query().Get("allow_deleted"), "true"))
	return s.replyLoggedModel(q.http.Context(), m, err)
}

// datasetRef selects datasets by name and digest. An empty field matches any value.
type datasetRef struct {
	Name   string `json:"dataset_name"`
	Digest string `json:"dataset_digest"`
}

func (d datasetRef) has(p tracking.Point) bool {
	return cmp.Or(d.Name, p.Dataset) == p.Dataset && cmp.Or(d.Digest, p.Digest) == p.Digest
}

// modelSearch is a search request for logged models. Its order_by has a different format than in other searches.
type modelSearch struct {
	ExperimentIDs []string     `json:"experiment_ids"`
	Filter        string       `json:"filter"`
	Datasets      []datasetRef `json:"datasets"` // if set, only points on these datasets are considered
	MaxResults    json.Number  `json:"max_results"`
	PageToken     string       `json:"page_token"`
	OrderBy       []struct {
		Field     string `json:"field_name"`
		Ascending *bool  `json:"ascending"`
		datasetRef
	} `json:"order_by"`
}

func (q *modelSearch) counts(p tracking.Point) bool {
	return len(q.Datasets) == 0 || slices.ContainsFunc(q.Datasets, func(d datasetRef) bool { return d.has(p) })
}

// searchedModel wraps a logged model so that metric lookups consider only the datasets that a search selects.
type searchedModel struct {
	*tracking.Model
	search *modelSearch
}

// Lookup implements search.Record. The metric key "#k" stands for the metric in the k-th clause of order_by. No real
// metric can have such a key.
func (m searchedModel) Lookup(f search.Field) (search.Value, bool) {
	if f.Kind != search.Metric {
		return m.Model.Lookup(f)
	}
	key := f.Key
	dataset := datasetRef{}
	for k, clause := range m.search.OrderBy {
		if strings.HasPrefix(f.Key, "#") && f.Key == fmt.Sprint("#", k) {
			key = strings.TrimPrefix(clause.Field, "metrics.")
			dataset = clause.datasetRef
		}
	}
	return m.Latest(func(p tracking.Point) bool { return p.Key == key && dataset.has(p) && m.search.counts(p) })
}

// asRequest converts the search to the form that other searches use.
func (q *modelSearch) asRequest() *request {
	req := &request{Filter: q.Filter, MaxResults: cmp.Or(q.MaxResults, "100"), PageToken: q.PageToken}
	for k, clause := range q.OrderBy {
		if strings.HasPrefix(clause.Field, "metrics.") {
			clause.Field = fmt.Sprint("metrics.#", k)
		}
		if clause.Ascending != nil && !*clause.Ascending {
			clause.Field += " DESC"
		}
		req.OrderBy = append(req.OrderBy, clause.Field)
	}
	return req
}

func (s *server) searchLoggedModels(w http.ResponseWriter, r *http.Request) error {
	schema := search.Schema{
		Kinds:   []search.Kind{search.Metric, search.Param, search.Tag},
		Texts:   []string{"model_id", "name", "experiment_id", "status", "model_type", "source_run_id", "artifact_location"},
		Numbers: []string{"creation_timestamp_ms", "last_updated_timestamp_ms"},
		Aliases: map[string]string{
			"creation_time": "creation_timestamp_ms", "creation_timestamp": "creation_timestamp_ms", "last_updated_timestamp": "last_updated_timestamp_ms",
		},
		Ties: []string{"creation_timestamp_ms DESC", "model_id"},
	}
	var q modelSearch
	if err := decodeBody(r, &q); err != nil {
		return err
	}
	if err := s.VerifyLeader(r.Context()); err != nil {
		return err
	}
	if k := slices.IndexFunc(q.Datasets, func(d datasetRef) bool { return d.Name == "" }); k >= 0 {
		return missingField(fmt.Sprintf("datasets[%d].dataset_name", k))
	}
	models, err := readStore(r.Context(), s, func(store *tracking.Store) ([]*tracking.Model, error) { return store.Models(), nil })
	if err != nil {
		return err
	}
	var all []searchedModel
	for _, m := range models {
		if m.Deleted == 0 && slices.Contains(q.ExperimentIDs, m.Experiment) && (len(q.Datasets) == 0 || slices.ContainsFunc(m.Metrics, q.counts)) {
			all = append(all, searchedModel{m, &q})
		}
	}
	page, next, err := searchPage(q.asRequest(), schema, all)
	replies := make([]loggedModelReply, len(page))
	for k := 0; k < len(page) && err == nil; k++ {
		replies[k], err = s.describeLoggedModel(r.Context(), page[k].Model)
	}
	if err != nil {
		return err
	}
	return route.WriteJSON(w, 0, listReply("models", replies, next))
}
