package state

import (
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// Models lists the models by name.
func (v *View) Models(w *Watch) []*wire.Model { return allRecords[wire.Model](v, w, tableModels, "id") }

// Model finds a model.
func (v *View) Model(w *Watch, name string) (*wire.Model, bool) {
	return getRecord[wire.Model](v, w, tableModels, name)
}

// Versions lists a model's versions, oldest first.
func (v *View) Versions(w *Watch, model string) []*wire.ModelVersion {
	return allRecords[wire.ModelVersion](v, w, tableVersions, "id", model)
}

// Version finds a version of a model.
func (v *View) Version(w *Watch, model string, n int) (*wire.ModelVersion, bool) {
	return getRecord[wire.ModelVersion](v, w, tableVersions, model, uint64(n))
}

// VersionNamed finds a version by number, stage (production or staging), alias or "latest".
//
// If a pipeline has ever registered a version of the model, the stage names and "latest" refer only to versions from
// pipelines, so that an external version is never served by mistake. Otherwise they refer to the newest matching
// version, and an alias takes precedence over a stage of the same name.
func (v *View) VersionNamed(w *Watch, model, name string) (*wire.ModelVersion, bool) {
	m, ok := v.Model(w, model)
	if !ok {
		return nil, false
	}

	number := m.Aliases[name] // 0 unless name is an alias
	hasPipelineVersions := m.LastTrained() > 0
	stage := wire.ModelStage(name)
	externalInStage := externalIn(m, stage)
	switch {
	case stage == wire.Production && hasPipelineVersions:
		number = m.Production
	case stage == wire.Staging && hasPipelineVersions:
		number = m.Staging
	case number == 0 && len(externalInStage) > 0:
		number = slices.Max(externalInStage)
	case name == wire.Latest:
		number = latestOf(v.Versions(w, model), hasPipelineVersions)
	default:
		if parsed, err := strconv.Atoi(name); err == nil {
			number = parsed
		}
	}
	if number <= 0 {
		return nil, false
	}
	return v.Version(w, model, number)
}

// latestOf returns the number of the version that wire.Latest selects, or 0. versions is ordered oldest first.
func latestOf(versions []*wire.ModelVersion, skipsExternal bool) int {
	newestOfResearchers := 0
	for _, version := range slices.Backward(versions) {
		switch {
		case version.External != nil && skipsExternal:
		case version.MustBeNamed():
			newestOfResearchers = max(newestOfResearchers, version.Version)
		default:
			return version.Version
		}
	}
	return newestOfResearchers
}

// Evaluation finds an evaluation by "JOB/STAGE".
func (v *View) Evaluation(w *Watch, id string) (*wire.Evaluation, bool) {
	return getRecord[wire.Evaluation](v, w, tableEvaluations, id)
}

// productionLineage returns the lineage of the version that an evaluate stage compares with, or nil.
func (v *View) productionLineage(s *wire.Stage) *wire.Lineage {
	model, ok := strings.CutPrefix(s.Inputs["production"], wire.ModelInput)
	if !ok {
		return nil
	}
	readOnly := &tx{Txn: v.txn}
	baseline := readOnly.baselineVersion(model, s.Resolved["production"])
	version := readOnly.version(model, baseline)
	if version == nil {
		return nil
	}
	l := &wire.Lineage{Manifest: version.Manifest, Starter: version.Starter}
	if f, ok := v.Feed(nil, model); ok && len(f.Datasets) > 0 {
		l.IsContinued = f.Datasets[0].Job == s.Job || f.Datasets[0].Dataset == s.Resolved["dataset"]
	}
	if r := version.Remaining; r != nil {
		l.Remaining = &wire.RemainingData{Dataset: r.Dataset, Folds: r.Folds, Deadline: r.Deadline}
		if v.Level() >= featurelevel.RoutineErasure {
			l.Remaining.Extraction = r.Extraction
		}
	}
	return l
}

// History lists a model's changes, oldest first.
func (v *View) History(w *Watch, model string) []wire.ModelChange {
	return dereferenceChanges(allRecords[wire.ModelChange](v, w, tableHistory, "id", model))
}

// Keys lists the keys that sign models, by id.
func (v *View) Keys(w *Watch) []*wire.SigningKey {
	return allRecords[wire.SigningKey](v, w, tableKeys, "id")
}

// Key finds a key by its id.
func (v *View) Key(w *Watch, id string) (*wire.SigningKey, bool) {
	return getRecord[wire.SigningKey](v, w, tableKeys, id)
}
