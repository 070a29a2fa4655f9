package mlflow

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/mlflow/search"
	"cohort/coordinator/state"
	"cohort/coordinator/wire"
)

// stageNames are MLflow's names of the stages.
var stageNames = map[wire.ModelStage]string{ //nolint:gochecknoglobals // only read
	wire.Development: "None", wire.Staging: "Staging", wire.Production: "Production", wire.Archived: "Archived",
}

type registeredModel struct {
	Name    string          `json:"name"`
	Created int64           `json:"creation_timestamp"`
	Updated int64           `json:"last_updated_timestamp"`
	Latest  []*modelVersion `json:"latest_versions,omitempty"` // the newest one of each stage
	Aliases []alias         `json:"aliases,omitempty"`

	versions []*modelVersion // the newest first
}

type alias struct {
	Alias   string `json:"alias"`
	Version int    `json:"version,string"`
}

type modelVersion struct {
	Name        string   `json:"name"`
	Version     int      `json:"version,string"`
	Created     int64    `json:"creation_timestamp"`
	Updated     int64    `json:"last_updated_timestamp"`
	Stage       string   `json:"current_stage"`
	Description string   `json:"description,omitempty"`
	Source      string   `json:"source"`
	RunID       string   `json:"run_id"`
	Status      string   `json:"status"`
	Tags        pairs    `json:"tags"`
	Aliases     []string `json:"aliases,omitempty"`

	record *wire.ModelVersion
}

// describeModel returns a model with its versions. Their times of change follow from its history.
func describeModel(v *state.View, m *wire.Model) *registeredModel {
	model, changed := &registeredModel{Name: m.Name}, map[int]int64{}
	for _, c := range v.History(nil, m.Name) {
		model.Created, model.Updated = cmp.Or(model.Created, c.Time), c.Time
		changed[c.Version], changed[c.Before] = c.Time, c.Time
	}
	aliases := map[int][]string{}
	for _, name := range slices.Sorted(maps.Keys(m.Aliases)) {
		model.Aliases, aliases[m.Aliases[name]] = append(model.Aliases, alias{name, m.Aliases[name]}), append(aliases[m.Aliases[name]], name)
	}
	for _, record := range slices.Backward(v.Versions(nil, m.Name)) {
		version := &modelVersion{
			Name: m.Name, Version: record.Version, Created: record.Created, Updated: max(record.Created, changed[record.Version]),
			Stage: stageNames[record.Stage], Description: record.Notes, RunID: record.Job, Status: "READY",
			Source:  fmt.Sprintf("%s%s/%s/%d", artifactScheme, modelsFolder, m.Name, record.Version),
			Aliases: aliases[record.Version], Tags: versionTags(v, record), record: record,
		}
		model.versions = append(model.versions, version)
		if !slices.ContainsFunc(model.Latest, func(newer *modelVersion) bool { return newer.Stage == version.Stage }) {
			model.Latest = append(model.Latest, version)
		}
	}
	return model
}

func versionTags(v *state.View, record *wire.ModelVersion) pairs {
	tags := map[string]string{"cohort.weights_sha256": record.WeightsHash}
	if !record.HasWeights() {
		tags["cohort.erased"] = "its weights had learned from students who are forgotten"
	}
	if e, ok := v.Evaluation(nil, record.Evaluation); ok {
		_, failed := wire.FailedGates(e.Gates)
		tags["cohort.gates"], tags["cohort.test_auc"] = cmp.Or(failed, "passed"), fmt.Sprintf("%.4f", e.Of.AUC)
	}
	return pairsOf(tags)
}

// Lookup implements search.Record.
func (m *registeredModel) Lookup(f search.Field) (search.Value, bool) {
	switch {
	case f.Kind != search.Attribute:
		return search.Value{}, false
	case f.Key == "creation_timestamp":
		return number(m.Created)
	case f.Key == "last_updated_timestamp":
		return number(m.Updated)
	}
	return text(m.Name)
}

// Lookup implements search.Record.
func (m *modelVersion) Lookup(f search.Field) (search.Value, bool) {
	if f.Kind == search.Tag {
		return m.Tags.lookup(f.Key)
	}
	switch f.Key {
	case "version_number":
		return number(m.Version)
	case "creation_timestamp":
		return number(m.Created)
	case "last_updated_timestamp":
		return number(m.Updated)
	case "run_id":
		return text(m.RunID)
	case "source_path":
		return text(m.Source)
	}
	return text(m.Name)
}

func findModel(v *state.View, name string) (*registeredModel, error) {
	m, ok := v.Model(nil, name)
	if !ok {
		return nil, notFound("no model is called %q", name)
	}
	return describeModel(v, m), nil
}

func findVersion(v *state.View, name, version string) (*modelVersion, error) {
	m, err := findModel(v, name)
	if err != nil {
		return nil, err
	}
	k := slices.IndexFunc(m.versions, func(each *modelVersion) bool { return strconv.Itoa(each.Version) == version })
	if k < 0 {
		return nil, notFound("model %s has no version %q", name, version)
	}
	return m.versions[k], nil
}

func getModel(q *request) (any, error) {
	m, err := findModel(q.view, q.Name)
	return map[string]any{"registered_model": m}, err
}

func getVersion(q *request) (any, error) {
	version, err := findVersion(q.view, q.Name, q.Version)
	return map[string]any{"model_version": version}, err
}

func getVersionByAlias(q *request) (any, error) {
	version, ok := q.view.VersionNamed(nil, q.Name, q.Alias)
	if !ok {
		return nil, notFound("no version of a model %q has the alias %q", q.Name, q.Alias)
	}
	q.Version = strconv.Itoa(version.Version)
	return getVersion(q)
}

func getDownloadURI(q *request) (any, error) {
	version, err := findVersion(q.view, q.Name, q.Version)
	if err != nil {
		return nil, err
	}
	return map[string]any{"artifact_uri": version.Source}, nil
}

func getLatestVersions(q *request) (any, error) {
	m, err := findModel(q.view, q.Name)
	if err != nil {
		return nil, err
	}
	for _, name := range q.Stages {
		if _, err := parseStage(name); err != nil {
			return nil, err
		}
	}
	latest := slices.DeleteFunc(m.Latest, func(version *modelVersion) bool {
		return len(q.Stages) > 0 && !slices.ContainsFunc(q.Stages, func(name string) bool { return strings.EqualFold(name, version.Stage) })
	})
	return listReply("model_versions", latest, ""), nil
}

func searchModels(q *request) (any, error) {
	schema := search.Schema{
		Kinds: []search.Kind{search.Tag}, Texts: []string{"name"}, Numbers: []string{"creation_timestamp", "last_updated_timestamp"},
		Aliases: map[string]string{"timestamp": "last_updated_timestamp"},
	}
	var all []*registeredModel
	for _, m := range q.view.Models(nil) {
		all = append(all, describeModel(q.view, m))
	}
	page, next, err := searchPage(q, schema, all)
	return listReply("registered_models", page, next), err
}

func searchVersions(q *request) (any, error) {
	schema := search.Schema{
		Kinds: []search.Kind{search.Tag}, Texts: []string{"name", "run_id", "source_path"},
		Numbers: []string{"version_number", "creation_timestamp", "last_updated_timestamp"},
	}
	var all []*modelVersion
	for _, m := range q.view.Models(nil) {
		all = append(all, describeModel(q.view, m).versions...)
	}
	if len(q.OrderBy) == 0 {
		q.OrderBy = []string{"last_updated_timestamp DESC"}
	}
	page, next, err := searchPage(q, schema, all)
	return listReply("model_versions", page, next), err
}
