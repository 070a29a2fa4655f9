package mlflow

import (
	"strings"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// reason is what the history of a model says of changes by MLflow's client, which gives none.
const reason = "by MLflow's client"

func parseStage(name string) (wire.ModelStage, error) {
	for stage, known := range stageNames {
		if strings.EqualFold(name, known) {
			return stage, nil
		}
	}
	return "", service.Invalid("stage %q is unknown; known: None, Staging, Production, Archived", name)
}

// transitionStage moves a version. Nobody passes over gates this way, since the call has no place for a reason.
func (s *server) transitionStage(q *request) (any, error) {
	stage, err := parseStage(q.Stage)
	if err != nil {
		return nil, err
	}
	version, err := findVersion(q.view, q.Name, q.Version)
	if err != nil {
		return nil, err
	}
	if stage == wire.Production {
		if err := service.CheckServable(q.http.Context(), s.Blobs, version.record, "promoted to production"); err != nil {
			return nil, err
		}
	}
	if err := s.commit(q, wire.CmdPromote, wire.Promote{Model: q.Name, Version: version.Version, Stage: stage, Reason: reason}); err != nil {
		return nil, err
	}
	return getVersion(q)
}

func (s *server) setAlias(q *request) (any, error) {
	version, err := findVersion(q.view, q.Name, q.Version)
	if err != nil {
		return nil, err
	}
	return struct{}{}, s.commit(q, wire.CmdSetModel, wire.SetModel{Model: q.Name, Version: version.Version, Alias: q.Alias})
}

// deleteAlias succeeds where the model has no such alias, so that the client may repeat it.
func (s *server) deleteAlias(q *request) (any, error) {
	if m, ok := q.view.Model(nil, q.Name); ok && m.Aliases[q.Alias] == 0 {
		return struct{}{}, nil
	}
	return struct{}{}, s.commit(q, wire.CmdSetModel, wire.SetModel{Model: q.Name, Alias: q.Alias, Drop: true})
}

func (s *server) updateVersion(q *request) (any, error) {
	version, err := findVersion(q.view, q.Name, q.Version)
	if err != nil {
		return nil, err
	}
	if q.Description == nil || len(*q.Description) > service.LongestNotes {
		return nil, service.Invalid("description is a text of at most %d bytes", service.LongestNotes)
	}
	if err := s.commit(q, wire.CmdSetModel, wire.SetModel{Model: q.Name, Version: version.Version, Notes: q.Description}); err != nil {
		return nil, err
	}
	return getVersion(q)
}

func (s *server) deleteVersion(q *request) (any, error) {
	version, err := findVersion(q.view, q.Name, q.Version)
	if err != nil {
		return nil, err
	}
	return struct{}{}, s.commit(q, wire.CmdDeleteVersion, wire.DeleteVersion{Model: q.Name, Version: version.Version, Reason: reason})
}
