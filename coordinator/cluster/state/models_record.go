package state

import (
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// recordModel stores the evaluation or the model version in a task's result, if it has one. For a register stage, it
// also adds the model's name and the version number to c.Result. The caller has checked the task's token. If it
// returns an error, it has written nothing.
func (t *tx) recordModel(s *wire.Stage, c *wire.TaskResult) *wire.Error {
	if c.Evaluation != nil {
		if s.Kind != stagekind.Evaluate {
			return refuseWith(wire.CodeInvalid, "stage %s/%s is of kind %s: only evaluate makes an evaluation", s.Job, s.Name, s.Kind)
		}
		return t.putEvaluation(s, *c.Evaluation)
	}
	if c.Version == nil {
		return nil
	}
	if s.Kind != stagekind.Register && s.Kind != stagekind.Starter {
		return refuseWith(wire.CodeInvalid, "stage %s/%s is of kind %s: only register makes a version of a model", s.Job, s.Name, s.Kind)
	}
	number, err := t.registerVersion(s, c)
	if err != nil {
		return err
	}
	if s.Kind == stagekind.Register { // a job's result names the version that the job has trained
		c.Result = withVersion(c.Result, c.Version.Model, number)
	}
	return nil
}

// putEvaluation stores an evaluation and checks the stage's gates. The compared weights must be the stage's inputs, so
// that a task cannot claim to have evaluated other weights.
func (t *tx) putEvaluation(s *wire.Stage, e wire.Evaluation) *wire.Error {
	var settings wire.EvaluateSettings
	if err := json.Unmarshal(s.Settings, &settings); err != nil {
		return refuseWith(wire.CodeInvalid, "stage %s/%s: settings: %v", s.Job, s.Name, err)
	}
	if e.Candidate == "" || e.Candidate != s.Resolved["weights"] || e.BaselineWeights != s.Resolved["production"] {
		return refuseWith(wire.CodeInvalid, "stage %s/%s evaluated weights %q against %q, its inputs are %q and %q",
			s.Job, s.Name, e.Candidate, e.BaselineWeights, s.Resolved["weights"], s.Resolved["production"])
	}
	e.ID = s.Job + "/" + s.Name
	e.Job = s.Job
	e.Model = settings.Name
	e.Baseline = t.baselineVersion(e.Model, e.BaselineWeights)
	if e.Baseline == 0 && e.BaselineWeights != "" {
		return refuseWith(wire.CodeInvalid, "stage %s/%s: model %s has had no version of weights %q in production", s.Job, s.Name, e.Model, e.BaselineWeights)
	}
	if refused := t.checkOverwrite(&e); refused != nil {
		return refused
	}
	e.Gates = settings.CheckGates(e)
	e.Created = t.now
	e.CreateIndex = t.index
	e.ModifyIndex = t.index
	if old := firstRecord[wire.Evaluation](t.Txn, tableEvaluations, "id", e.ID); old != nil {
		e.CreateIndex = old.CreateIndex
	}
	t.put(tableEvaluations, &e)
	return nil
}

// checkOverwrite returns an error if an evaluation would replace the evaluation of a version with other weights. Only a
// retry that began below featurelevel.ImmutableVersions can attempt that.
func (t *tx) checkOverwrite(e *wire.Evaluation) *wire.Error {
	if t.level() < featurelevel.ImmutableVersions {
		return nil
	}
	for _, v := range t.view().Versions(nil, e.Model) {
		if v.Evaluation == e.ID && v.Weights != e.Candidate {
			return refuseWith(wire.CodeConflict, "evaluation %s belongs to %s@%d, which has other weights: retry the job", e.ID, v.Model, v.Version)
		}
	}
	return nil
}

// hasStaleBaseline reports whether an evaluate stage compares with weights that are no longer in production, for example
// after a rollback. Its result could never promote a version, so the stage must run again.
func (t *tx) hasStaleBaseline(s *wire.Stage) bool {
	model, comparesWithModel := strings.CutPrefix(s.Inputs["production"], wire.ModelInput)
	if s.Kind != stagekind.Evaluate || !comparesWithModel || t.level() < featurelevel.RefusedResults {
		return false
	}
	return s.Resolved["production"] != weightsInProduction(t.Txn, model)
}

// baselineVersion returns the most recent production version, current or past, that has the given weights. It returns 0
// if there is none.
func (t *tx) baselineVersion(model, weights string) (version int) {
	m := t.model(model)
	if m == nil || weights == "" {
		return 0
	}
	for _, n := range slices.Backward(t.replayHistory(model).Past) {
		if v := t.version(model, n); v != nil && v.Weights == weights {
			return v.Version
		}
	}
	return 0
}

// registerVersion creates the next version of a model and returns its number. If a version with the same manifest
// exists, it returns that version's number instead.
func (t *tx) registerVersion(s *wire.Stage, c *wire.TaskResult) (version int, refused *wire.Error) {
	var settings wire.RegisterSettings
	if err := json.Unmarshal(s.Settings, &settings); err != nil {
		return 0, refuseWith(wire.CodeInvalid, "stage %s/%s: settings: %v", s.Job, s.Name, err)
	}
	v := *c.Version
	v.Starter = s.Kind == stagekind.Starter
	if refused := t.checkVersion(s, &v, settings.Name); refused != nil {
		return 0, refused
	}

	v.Job = s.Job
	v.ByResearcher = t.job(s.Job).ByResearcher
	v.Evaluation = ""
	v.Reevaluation = ""
	v.AUC = 0
	evaluation := firstRecord[wire.Evaluation](t.Txn, tableEvaluations, "id", s.Job+"/"+settings.Evaluation)
	if evaluation != nil && evaluation.Candidate == v.Weights && evaluation.Model == v.Model {
		v.Evaluation = evaluation.ID
		v.AUC = evaluation.Of.AUC
	}

	existing := firstRecord[wire.ModelVersion](t.Txn, tableVersions, "manifest", v.Model, v.Manifest)
	if existing == nil {
		v.CourseSettings = settings.CourseSettings
		v.IDColumns = t.idColumnsOf(&v)
		v.Retags = t.retagsOf(&v)
		v.FollowsSchedule = v.Retags == "" && t.followsSchedule(&v)
		v.Fingerprint, v.Scheduled = t.fingerprintOf(&v)
		return t.addTrainedVersion(v), nil
	}
	if _, isScheduled := t.fingerprintOf(&v); isScheduled && !existing.Scheduled && existing.Fingerprint != "" {
		t.putVersion(*existing, func(v *wire.ModelVersion) { v.Scheduled = true }) // a one-off run may have come first
		existing = t.version(existing.Model, existing.Version)
	}
	if existing.ByResearcher && !v.ByResearcher {
		t.putVersion(*existing, func(v *wire.ModelVersion) { v.ByResearcher = false })
		existing = t.version(existing.Model, existing.Version)
	}
	t.noteReevaluation(existing, &v)
	return existing.Version, nil
}

// noteReevaluation records the evaluation of a job that has produced an existing version again. A candidate takes the new
// evaluation. An archived version keeps the evaluation that it served with, and needs the new one only for another
// promotion. The production version was compared with itself, so it does not change.
func (t *tx) noteReevaluation(existing, again *wire.ModelVersion) {
	if existing.Stage == wire.Production {
		return
	}
	wasArchived := existing.Stage == wire.Archived || existing.Reevaluation != ""
	t.putVersion(*existing, func(v *wire.ModelVersion) {
		if wasArchived && t.level() >= featurelevel.ImmutableVersions {
			v.Reevaluation = again.Evaluation
			return
		}
		v.Evaluation = again.Evaluation
		v.AUC = again.AUC
	})
}

// addTrainedVersion stores v as the next version of its model, and returns its number. It creates the model if necessary.
func (t *tx) addTrainedVersion(v wire.ModelVersion) int {
	m := wire.Model{Name: v.Model}
	if old := t.model(v.Model); old != nil {
		m = *old
	}
	defer t.actAs(t.requester(v.Model, v.Job))()
	v.Version = m.Versions + 1
	v.Stage = wire.Development
	v.Created = t.now
	v.Notes = ""
	v.Meta = wire.Meta{}
	v.Tags = nil
	v.External = nil
	v.Runs = nil

	t.putModel(m, func(m *wire.Model) {
		m.Versions = v.Version
		if m.External != nil {
			editExternal(m, func(e *wire.ExternalVersions) { e.LastTrained = v.Version })
		}
	})
	t.putVersion(v, noChange)
	t.appendChange(wire.ModelChange{Model: v.Model, Version: v.Version, What: wire.ChangeRegistered, To: v.Stage})
	return v.Version
}

// checkVersion returns an error unless a version matches the stage's settings and inputs, and has a valid signature
// from a known key.
func (t *tx) checkVersion(s *wire.Stage, v *wire.ModelVersion, name string) *wire.Error {
	key := firstRecord[wire.SigningKey](t.Txn, tableKeys, "id", v.Key)
	switch {
	case name == "" || v.Model != name:
		return refuseWith(wire.CodeInvalid, "stage %s/%s registers model %q, its settings say %q", s.Job, s.Name, v.Model, name)
	case v.Manifest == "":
		return refuseWith(wire.CodeInvalid, "stage %s/%s brings a version without a manifest", s.Job, s.Name)
	case v.Weights == "" || (!v.Starter && v.Weights != s.Resolved["weights"]):
		return refuseWith(wire.CodeInvalid, "stage %s/%s registers weights %q, its input is %q", s.Job, s.Name, v.Weights, s.Resolved["weights"])
	case key == nil:
		return refuseWith(wire.CodeInvalid, "model %s: the signing key %q is unknown", name, v.Key)
	case !v.SignedBy(key.Public):
		return refuseWith(wire.CodeInvalid, "model %s: the signature of manifest %s is not of key %s", name, v.Manifest, v.Key)
	}
	return nil
}

// withVersion returns a stage's result with the model's name and the version number added.
func withVersion(result json.RawMessage, model string, version int) json.RawMessage {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(result, &fields); err != nil || fields == nil { // the result is not a JSON object
		fields = map[string]json.RawMessage{}
	}
	fields["model"] = must(json.Marshal(model))
	fields["version"] = must(json.Marshal(version))
	return must(json.Marshal(fields))
}
