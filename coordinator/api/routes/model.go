package routes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"cohort/coordinator/api/service"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func (a *api) serveModels() {
	a.handleOnLeader("GET /v1/models", a.listModels)
	a.handleOnLeader("GET /v1/models/{model}", a.getModel)
	a.handleOnLeader("GET /v1/models/{model}/versions/{version}", a.getVersion)
	a.handleOnLeader("GET /v1/models/{model}/versions/{version}/evaluation", a.getVersionEvaluation)
	a.handleOnLeader("GET /v1/models/{model}/versions/{version}/advice", a.getVersionAdvice)
	a.handleOnLeader("GET /v1/models/{model}/history", a.getHistory)
	a.handleOnLeader("POST /v1/models/{model}/promote", a.promoteVersion(false))
	a.handleOnLeader("POST /v1/models/{model}/rollback", a.promoteVersion(true))
	a.handleOnLeader("POST /v1/models/{model}/alias", a.setAlias)
	a.handleOnLeader("POST /v1/models/{model}/notes", a.setNotes)
	a.handleOnLeader("POST /v1/models/{model}/delete", a.deleteVersion)
	a.handleOnLeader("POST /v1/models/{model}/reproduce", a.reproduceVersion)
	a.handleOnLeader("GET /v1/evaluations/{job}/{stage}", a.getEvaluation)
	a.handleOnLeader("GET /v1/keys", a.listKeys)
	a.handleOnLeader("GET /v1/students/{student}/certificate", a.getErasure)
}

func (a *api) listModels(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		return append([]*wire.Model{}, v.Models(on)...), nil
	})
}

func (a *api) getModel(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("model")
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		m, ok := v.Model(on, name)
		if !ok {
			return nil, notFound("model", name)
		}
		view := wire.ModelView{Model: *m, List: []wire.ModelVersion{}}
		for _, version := range v.Versions(on, name) {
			view.List = append(view.List, *version)
		}
		return view, nil
	})
}

func (a *api) getVersion(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		return findVersion(v, on, r.PathValue("model"), r.PathValue("version"))
	})
}

// findVersion returns a version with its evaluation. name is a number, a stage or an alias.
func findVersion(v *state.View, on *state.Watch, model, name string) (view wire.VersionView, err error) {
	if _, ok := v.Model(on, model); !ok {
		return view, notFound("model", model)
	}
	version, ok := v.VersionNamed(on, model, name)
	if !ok {
		return view, versionNotFound(model, name)
	}
	view.ModelVersion = *version
	if e, ok := v.Evaluation(on, version.Evaluation); ok {
		view.Found = e
	}
	return view, nil
}

// getVersionEvaluation answers the evaluation of a version with its curves, which are in a blob.
func (a *api) getVersionEvaluation(w http.ResponseWriter, r *http.Request) error {
	view := a.State.Read()
	v, err := findVersion(view, nil, r.PathValue("model"), r.PathValue("version"))
	if err != nil {
		return err
	}
	if v.Found == nil || v.Found.Report == wire.ErasedFile {
		return notFound("evaluation of", versionRef(&v.ModelVersion))
	}
	text, err := lake.Read(r.Context(), a.Blobs, v.Found.Report)
	if err != nil {
		return fmt.Errorf("read the report of evaluation %s: %w", v.Found.ID, err)
	}
	var report wire.EvaluationReport
	if err := json.Unmarshal(text, &report); err != nil {
		return fmt.Errorf("read the report of evaluation %s: %w", v.Found.ID, err)
	}
	report.Evaluation = v.Found // with its gates
	return writeAnswer(w, view.Index(), report)
}

// getHistory answers a model's changes, up to a time if the parameter at is given.
func (a *api) getHistory(w http.ResponseWriter, r *http.Request) error {
	name, at := r.PathValue("model"), int64(0)
	if s := r.URL.Query().Get("at"); s != "" {
		t, err := time.Parse(time.RFC3339, s)
		if err != nil {
			return invalidRequest("parameter \"at\": %q is not a time such as 2006-01-02T15:04:05Z", s)
		}
		at = t.UnixMilli()
	}
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		if _, ok := v.Model(on, name); !ok {
			return nil, notFound("model", name)
		}
		reply := wire.HistoryReply{Model: name, At: at, Changes: []wire.ModelChange{}}
		for _, c := range v.History(on, name) {
			if at == 0 || c.Time <= at {
				reply.Changes = append(reply.Changes, c)
			}
		}
		stands := wire.Replay(reply.Changes)
		reply.Production, reply.Staging = stands.Production(), stands.Staging()
		return reply, nil
	})
}

func (a *api) getEvaluation(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("job") + "/" + r.PathValue("stage")
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		e, ok := v.Evaluation(on, id)
		if !ok {
			return nil, notFound("evaluation", id)
		}
		return e, nil
	})
}

func (a *api) listKeys(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		return append([]*wire.SigningKey{}, v.Keys(on)...), nil
	})
}

// promoteVersion returns a handler that moves a version to a stage, or rolls back. Whether the
// actor is an admin is decided by the token, not by the body.
func (a *api) promoteVersion(rollback bool) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		q, err := service.ReadJSON[wire.Promote](r)
		if err != nil {
			return err
		}
		q.Model, q.Rollback = r.PathValue("model"), rollback
		if v, ok := a.State.Read().Version(nil, q.Model, q.Version); ok && !rollback && q.Stage == wire.Production {
			if err := service.CheckServable(r.Context(), a.Blobs, v, "promoted to production"); err != nil {
				return err
			}
		}
		if q.Admin, err = a.isAdmin(r); err != nil {
			return err
		}
		return a.proposeForOutcome(w, r, wire.CmdPromote, q)
	}
}

// proposeForOutcome commits a command and answers with its outcome.
func (a *api) proposeForOutcome(w http.ResponseWriter, r *http.Request, n wire.Number, command any) error {
	out, err := a.propose(r, n, command)
	if err != nil {
		return err
	}
	return writeAnswer(w, out.Index, out)
}

func (a *api) setAlias(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.SetModel](r)
	if err != nil {
		return err
	}
	if q.Model, q.Notes, q.AnyAlias = r.PathValue("model"), nil, false; q.Alias == "" {
		return invalidRequest("alias is missing")
	}
	return a.proposeForOutcome(w, r, wire.CmdSetModel, q)
}

func (a *api) setNotes(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.SetModel](r)
	if err != nil {
		return err
	}
	q.Model, q.Alias, q.Drop, q.AnyAlias = r.PathValue("model"), "", false, false
	if q.Notes == nil || len(*q.Notes) > service.LongestNotes {
		return invalidRequest("\"notes\" must be a string of at most %d bytes", service.LongestNotes)
	}
	return a.proposeForOutcome(w, r, wire.CmdSetModel, q)
}

func (a *api) deleteVersion(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.DeleteVersion](r)
	if err != nil {
		return err
	}
	q.Model = r.PathValue("model")
	return a.proposeForOutcome(w, r, wire.CmdDeleteVersion, q)
}
