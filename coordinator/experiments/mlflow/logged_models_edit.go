package mlflow

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
)

// modelChange has the fields of all calls that change a logged model.
type modelChange struct {
	Experiment string         `json:"experiment_id"`
	Name       string         `json:"name"`
	Type       string         `json:"model_type"`
	Run        string         `json:"source_run_id"`
	Status     string         `json:"status"`
	Params     tracking.Pairs `json:"params"`
	Tags       tracking.Pairs `json:"tags"`

	id, tag string // model ID and tag key from the URL path
}

func (q *modelChange) readPath(r *http.Request) {
	q.id = r.PathValue("model")
	q.tag = r.PathValue("tag")
}

// check validates the parameters and tags. It allows longer values than for a run, because a model's parameters are
// copied from its run and its tags may contain lists.
func (q *modelChange) check() error {
	return cmp.Or(checkPairs("params", q.Params, maxRegistryTagLen), checkPairs("tags", q.Tags, maxRegistryTagLen))
}

func (s *server) createLoggedModel(ctx context.Context, q *modelChange) (any, error) {
	if strings.ContainsAny(q.Name, `/:.%"'`) {
		return nil, service.Invalid(`Invalid model name %.300q: it must not contain any of / : . %% " '`, q.Name)
	}
	err := cmp.Or(checkID("experiment_id", q.Experiment), checkCharacters("name", q.Name, maxNameLen), checkCharacters("model_type", q.Type, maxNameLen),
		checkCharacters("source_run_id", q.Run, maxKeyLen), q.check())
	if err != nil {
		return nil, err
	}
	id, defaultName := newID()
	made := &tracking.Model{ID: "m-" + id, Experiment: q.Experiment, Name: cmp.Or(q.Name, defaultName), Type: q.Type, Run: q.Run, Params: q.Params, Tags: q.Tags}
	m, err := commitChange[*tracking.Model](ctx, s, tracking.Change{CreateModel: made}, "")
	return s.replyLoggedModel(ctx, m, err)
}

func (s *server) editLoggedModel(ctx context.Context, q *modelChange, c tracking.EditModel, what string) (any, error) {
	if err := cmp.Or(checkID("model_id", q.id), q.check()); err != nil {
		return nil, err
	}
	c.ID = q.id
	m, err := commitChange[*tracking.Model](ctx, s, tracking.Change{EditModel: &c}, what)
	return s.replyLoggedModel(ctx, m, err)
}

func (s *server) finalizeLoggedModel(ctx context.Context, q *modelChange) (any, error) {
	if loggedModelStatuses[q.Status] == "" {
		return nil, service.Invalid("Invalid value %.40q for parameter 'status' supplied: it must be LOGGED_MODEL_READY or LOGGED_MODEL_UPLOAD_FAILED", q.Status)
	}
	return s.editLoggedModel(ctx, q, tracking.EditModel{Status: loggedModelStatuses[q.Status]}, "")
}

func (s *server) deleteLoggedModel(ctx context.Context, q *modelChange) (any, error) {
	return s.editLoggedModel(ctx, q, tracking.EditModel{Delete: true}, "delete logged model "+q.id)
}

// logToLoggedModel sets parameters and tags, or deletes a tag.
func (s *server) logToLoggedModel(ctx context.Context, q *modelChange) (any, error) {
	return s.editLoggedModel(ctx, q, tracking.EditModel{Params: q.Params, Tags: q.Tags, DropTag: q.tag}, "")
}

// noteVersion adds a version to the versions tag of the logged model that it was registered from. A failure is only
// logged: the version already exists, and an error would make the client register it again.
func (s *server) noteVersion(ctx context.Context, loggedModel, model, version string) {
	name, _ := json.Marshal(model) //nolint:errchkjson // a string always encodes
	c := &tracking.EditModel{ID: loggedModel, Version: fmt.Sprintf(`{"name": %s, "version": %s}`, name, version)}
	if _, err := commitChange[any](ctx, s, tracking.Change{EditModel: c}, ""); err != nil {
		s.Log.Debug("a logged model was not tagged with its version", "model", model, "version", version, "error", err)
	}
}
