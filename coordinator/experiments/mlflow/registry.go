package mlflow

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/mlflow/search"
	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// This file converts models and versions to the form that MLflow clients expect.

// stageNames are MLflow's names of the stages.
var stageNames = map[wire.ModelStage]string{ //nolint:gochecknoglobals // read only
	wire.Development: "None", wire.Staging: "Staging", wire.Production: "Production", wire.Archived: "Archived",
}

type registeredModel struct {
	Name        string          `json:"name"`
	Created     int64           `json:"creation_timestamp"`
	Updated     int64           `json:"last_updated_timestamp"`
	Description string          `json:"description"`
	Latest      []*modelVersion `json:"latest_versions,omitempty"` // set by addLatest
	Tags        tracking.Pairs  `json:"tags,omitempty"`
	Aliases     []alias         `json:"aliases,omitempty"`

	view    *state.View
	changed map[int]int64 // time of each version's last stage or description change
	renamed int64
}

type alias struct {
	Alias   string `json:"alias"`
	Version int    `json:"version,string"`
}

type modelVersion struct {
	Name        string         `json:"name"`
	Version     int            `json:"version,string"`
	Created     int64          `json:"creation_timestamp"`
	Updated     int64          `json:"last_updated_timestamp"`
	Stage       string         `json:"current_stage"`
	Description string         `json:"description"`
	Source      string         `json:"source"`
	RunID       string         `json:"run_id"`
	RunLink     string         `json:"run_link"`
	ModelID     string         `json:"model_id,omitempty"`
	Status      string         `json:"status"`
	Tags        tracking.Pairs `json:"tags,omitempty"`
	Aliases     []string       `json:"aliases,omitempty"`

	location string // location of the version's files
	record   *wire.ModelVersion
}

// describeModel returns a model without its versions. Timestamps are derived from the model's history. As in MLflow,
// changing aliases or tags updates no timestamp, and changing a version's description does not update the model's
// timestamp.
func describeModel(v *state.View, m *wire.Model) *registeredModel {
	model := &registeredModel{Name: m.Name, Description: m.Description, Tags: sortedTags(m.Tags), view: v, changed: map[int]int64{}}
	for _, c := range v.History(nil, m.Name) {
		if c.What == wire.ChangeAlias || c.What == wire.ChangeForced || c.What == wire.ChangeTraffic {
			continue
		}
		if c.Imported != nil {
			model.changed[c.Version] = c.Imported.Updated
			if c.Version == 0 {
				model.Created = c.Imported.Created
				model.Updated = max(model.Updated, c.Imported.Updated)
			}
			continue
		}
		model.changed[c.Version] = c.Time
		model.changed[c.Before] = c.Time
		if c.What != wire.ChangeNote {
			model.Created = cmp.Or(model.Created, c.Time)
			model.Updated = c.Time
		}
		if c.What == wire.ChangeRenamed {
			model.renamed = c.Time
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.Aliases)) {
		model.Aliases = append(model.Aliases, alias{name, m.Aliases[name]})
	}
	return model
}

// addLatest fills m.Latest with the newest version in each stage, newest first.
func (m *registeredModel) addLatest() {
	for _, record := range slices.Backward(m.view.Versions(nil, m.Name)) {
		if !slices.ContainsFunc(m.Latest, func(newer *modelVersion) bool { return newer.record.Stage == record.Stage }) {
			m.Latest = append(m.Latest, m.describeListed(record))
		}
	}
}

// describeListed returns a version as it appears in lists. As in MLflow's server, it has no aliases there.
func (m *registeredModel) describeListed(record *wire.ModelVersion) *modelVersion {
	version := &modelVersion{
		Name: m.Name, Version: record.Version, Created: record.Created, Updated: max(record.Created, m.changed[record.Version], m.renamed),
		Stage: stageNames[record.Stage], Description: record.Notes, Status: "READY", Tags: versionTags(m.view, record), record: record,
	}
	if e := record.External; e != nil {
		version.location = cmp.Or(e.Location, e.Source)
		version.Source = e.Source
		version.RunID = e.Run
		version.RunLink = e.RunLink
		version.ModelID = e.LoggedModel
	} else {
		version.Source = versionLocation(m.Name, record.Version)
		version.RunID = record.Job
		version.location = version.Source
	}
	return version
}

func (m *registeredModel) describeVersion(record *wire.ModelVersion) *modelVersion {
	version := m.describeListed(record)
	for _, a := range m.Aliases {
		if a.Version == record.Version {
			version.Aliases = append(version.Aliases, a.Alias)
		}
	}
	return version
}

// versionTags returns the tags that clients have set on a version. If the version was registered by a pipeline, or is a
// copy of such a version, it adds the "cohort." tags that describe the original.
func versionTags(v *state.View, record *wire.ModelVersion) tracking.Pairs {
	tags := map[string]string{}
	maps.Copy(tags, record.Tags)
	if record.External != nil {
		var isCopy bool
		record, isCopy = v.Version(nil, record.External.Original.Model, record.External.Original.Version)
		if !isCopy {
			return sortedTags(tags)
		}
		tags["cohort.copy_of"] = fmt.Sprintf("%s@%d", record.Model, record.Version)
	}
	tags["cohort.weights_sha256"] = record.WeightsHash
	if record.Starter {
		tags["cohort.starter"] = "the starter model is not trained, so it has no metrics"
	}
	if !record.HasWeights() {
		tags["cohort.erased"] = "it was trained on erased students, so its weights were deleted"
	}
	if e, ok := v.Evaluation(nil, record.Evaluation); ok {
		tags["cohort.gates"] = cmp.Or(e.SummarizeFailedGates(), "passed")
		tags["cohort.test_auc"] = fmt.Sprintf("%.4f", e.Of.AUC)
	}
	return sortedTags(tags)
}

// sortedTags returns the tags sorted by key, including tags with empty values.
func sortedTags(tags map[string]string) (all tracking.Pairs) {
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		all = append(all, tracking.Pair{Key: key, Value: tags[key]})
	}
	return all
}

// Lookup implements search.Record.
func (m *registeredModel) Lookup(f search.Field) (search.Value, bool) {
	switch {
	case f.Kind == search.Tag:
		return m.Tags.Lookup(f.Key)
	case f.Key == "creation_timestamp":
		return search.Number(m.Created)
	case f.Key == "last_updated_timestamp":
		return search.Number(m.Updated)
	}
	return search.Text(m.Name)
}

// Lookup implements search.Record.
func (m *modelVersion) Lookup(f search.Field) (search.Value, bool) {
	if f.Kind == search.Tag {
		return m.Tags.Lookup(f.Key)
	}
	switch f.Key {
	case "version_number":
		return search.Number(m.Version)
	case "creation_timestamp":
		return search.Number(m.Created)
	case "last_updated_timestamp":
		return search.Number(m.Updated)
	case "run_id":
		return search.Text(m.RunID)
	case "source_path":
		return search.Text(m.Source)
	}
	return search.Text(m.Name)
}

// findModelRecord returns the model with the given name. Do not reword the errors here or in findVersion, because
// client programs match on them.
func findModelRecord(v *state.View, name string) (*wire.Model, error) {
	if m, ok := v.Model(nil, name); ok {
		return m, nil
	}
	if err := checkModelName("name", name); err != nil {
		return nil, err
	}
	return nil, notFound("Registered Model with name=%s not found", name)
}

func findModel(v *state.View, name string) (*registeredModel, error) {
	m, err := findModelRecord(v, name)
	if err != nil {
		return nil, err
	}
	return describeModel(v, m), nil
}

func findVersion(v *state.View, name, version string) (*modelVersion, error) {
	n, err := strconv.Atoi(version)
	if err != nil && version != "" {
		return nil, service.Invalid("Parameter 'version' must be an integer, got '%.100s'.", version)
	}
	if record, ok := v.Version(nil, name, n); ok {
		m, _ := v.Model(nil, name)
		return describeModel(v, m).describeVersion(record), nil
	}
	if version != "" && checkModelName("name", name) == nil {
		return nil, notFound("Model Version (name=%s, version=%d) not found", name, n)
	}
	_, err = findModelRecord(v, name)
	return nil, cmp.Or(err, missingField("version"))
}
