package state

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// These prefixes mark an input that comes from the latest result in the stage's series. A series (Stage.Line) consists
// of the successive runs of one stage, each of which builds on the previous run.
const (
	markKeyed   = "^" // the result depends on this input, so it is part of the result's key
	markUnkeyed = "~" // the input only saves work: the result has the same bytes without it
)

// logisticInput is not part of a test's result key. A test without it fits the same baseline itself, so the number of workers
// does not invalidate a cached result.
const logisticInput = "logistic"

// readsSource reports whether a stage reads from a data source. Such a stage's result key is not known until it has a
// read plan.
func readsSource(s *wire.Stage) bool { return s.Kind == stagekind.Extract && s.Inputs["events"] == "" }

// resultKey returns the key under which a stage's result is cached: the SHA-256, in hex, of its
// kind, version, settings, plan and inputs.
func resultKey(s *wire.Stage, inputs map[string]string) string {
	identity := struct {
		Kind     stagekind.Kind    `json:"kind"`
		Version  int               `json:"version"`
		Settings json.RawMessage   `json:"settings"`
		Plan     string            `json:"plan"`
		Inputs   map[string]string `json:"inputs"`
	}{Kind: s.Kind, Version: s.Version, Settings: s.Settings, Plan: s.Plan, Inputs: inputs}
	text, err := json.Marshal(identity)
	if err != nil {
		panic(fmt.Sprintf("state: encode the cache key of stage %s: %v", s.Name, err)) // impossible, since the settings were decoded from JSON
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// resolver replaces the references in a stage's inputs with content hashes. A command resolves them against the state.
// The planner also resolves them against the stages that it has planned so far.
type resolver struct {
	// output returns the content hash of an output of an earlier stage.
	output func(stage, output string) string
	// latestResult returns the latest result of a series, or nil.
	latestResult func(line string) *wire.LatestResult
	// weights returns the weights of the model's version in production, or "".
	weights func(model string) string
}

// resolve returns all resolved inputs of a stage, and the subset that is part of its result key.
//
// A "^" input normally resolves to an output of the previous run, which is the latest result in the stage's series. But
// if the stage's settings and unmarked inputs have not changed since that run, the input keeps the value that it had in
// that run. A run without new data therefore has the same key, and hits the cache.
func (r resolver) resolve(s *wire.Stage) (all, keyed map[string]string) {
	keyed = r.resolveUnmarked(s)
	all = maps.Clone(keyed)
	if s.Kind == stagekind.Test {
		delete(keyed, logisticInput)
	}
	latest := r.latestResult(s.Line)
	if latest == nil {
		return all, keyed
	}

	// Bare is the previous run's result key, computed from its unmarked inputs only.
	isUnchanged := latest.Bare == resultKey(s, keyed)
	for name, value := range s.Inputs {
		if !isMarked(value) {
			continue
		}
		mark, output := value[:1], value[1:]
		hash := latest.Outputs[output]
		if isUnchanged && mark == markKeyed {
			hash = latest.Inputs[name]
		}
		if hash == "" {
			continue
		}
		all[name] = hash
		if mark == markKeyed {
			keyed[name] = hash
		}
	}
	return all, keyed
}

// resolveUnmarked resolves the inputs that do not come from the stage's series. A reference to a model resolves to its
// weights in production, and is omitted if there are none. STAGE/OUTPUT resolves to that output's hash. Any other value
// is kept as it is.
func (r resolver) resolveUnmarked(s *wire.Stage) map[string]string {
	resolved := map[string]string{}
	for name, value := range s.Inputs {
		if isMarked(value) {
			continue
		}
		if model, ok := strings.CutPrefix(value, wire.ModelInput); ok {
			if weights := r.weights(model); weights != "" {
				resolved[name] = weights
			}
		} else if stage, output, ok := strings.Cut(value, "/"); ok {
			resolved[name] = r.output(stage, output)
		} else {
			resolved[name] = value
		}
	}
	return resolved
}

// isMarked reports whether an input comes from the latest result in the stage's series; see markKeyed and markUnkeyed.
func isMarked(value string) bool {
	return strings.HasPrefix(value, markKeyed) || strings.HasPrefix(value, markUnkeyed)
}

// resolver returns a resolver that reads the job's stages, the latest results and the models from the state.
func (t *tx) resolver(job string) resolver {
	return resolver{
		output: func(stage, output string) string {
			if from := t.stage(job, stage); from != nil {
				return from.Outputs[output]
			}
			return stage + "/" + output // a literal value that happens to contain "/"
		},
		latestResult: t.latestResult,
		weights:      func(model string) string { return weightsInProduction(t.Txn, model) },
	}
}

// latestResult returns the latest result of a series of stages, or nil.
func (t *tx) latestResult(line string) *wire.LatestResult {
	if line == "" {
		return nil
	}
	return firstRecord[wire.LatestResult](t.Txn, tableLatestResults, "id", line)
}

// previousExtraction returns the hash of the extraction that was last validated in a stage's pipeline, or "".
// It looks in the validate stage's series, because an extract stage that reads a file has no series.
func (v *View) previousExtraction(s *wire.Stage) string {
	if (s.Kind != stagekind.Extract && s.Kind != stagekind.Validate) || v.Level() < featurelevel.CheckedExports {
		return ""
	}
	t := &tx{Txn: v.txn}
	if validate := t.stage(s.Job, "validate"); validate != nil {
		if latest := t.latestResult(validate.Line); latest != nil {
			return latest.Inputs["extraction"]
		}
	}
	return ""
}

// resolveInputs stores the resolved inputs in s, and returns the subset that is part of its result key.
func (t *tx) resolveInputs(s *wire.Stage) map[string]string {
	all, keyed := t.resolver(s.Job).resolve(s)
	s.Resolved = all
	return keyed
}

// cachedResult returns an earlier result that the stage can reuse instead of running, or nil.
func (t *tx) cachedResult(s *wire.Stage) *wire.CachedResult {
	if s.Key == "" || s.Fresh || isOffered(s) { // only a worker's result says whether the offered answers fit
		return nil
	}
	cached := firstRecord[wire.CachedResult](t.Txn, tableCachedResults, "id", s.Key)
	if cached == nil || t.view().lacksLossCount(s, cached) {
		return nil
	}
	return cached
}

// cacheResult stores a completed stage's result in the cache, and as the latest result of its series.
func (t *tx) cacheResult(s *wire.Stage) {
	if s.Key != "" {
		cached := &wire.CachedResult{Key: s.Key, Job: s.Job, Stage: s.Name, Outputs: s.Outputs, Result: s.Result, Loss: s.Loss}
		cached.CreateIndex = t.index
		cached.ModifyIndex = t.index
		t.put(tableCachedResults, cached)
	}
	t.putLatestResult(s)
}

// putLatestResult stores a stage's result as the latest result of its series, if it has one.
func (t *tx) putLatestResult(s *wire.Stage) {
	if s.Line == "" || s.Answers != nil || t.keepsCurrentFeatures(s) || t.keepsBaseline(s) { // for s.Answers, see storeAnswers
		return
	}
	if t.job(s.Job).ReadOnly {
		return
	}

	latest := &wire.LatestResult{
		Line:    s.Line,
		Bare:    resultKey(s, unmarkedInputs(s)),
		Inputs:  maps.Clone(s.Resolved),
		Plan:    s.Plan,
		Outputs: s.Outputs,
		Job:     s.Job,
		Stage:   s.Name,
		Shared:  t.isTrialOfRename(s),
	}
	latest.CreateIndex = t.index
	latest.ModifyIndex = t.index
	t.put(tableLatestResults, latest)
}

// unmarkedInputs returns the stage's resolved inputs that do not come from its series. They are what resolveUnmarked
// returned when the stage became ready.
func unmarkedInputs(s *wire.Stage) map[string]string {
	inputs := map[string]string{}
	for name, value := range s.Inputs {
		hash, isResolved := s.Resolved[name]
		isAbsentModel := !isResolved && strings.HasPrefix(value, wire.ModelInput)
		if !isMarked(value) && !isAbsentModel {
			inputs[name] = hash
		}
	}
	return inputs
}

// putPlan stores a stage's plan of what to read from its source. If the stage already has a plan, putPlan returns that
// plan instead. The plan completes the stage's result key, and a cache hit completes the stage immediately.
func (t *tx) putPlan(c wire.PutPlan) (string, *wire.Error) {
	task, refused := t.checkToken(c.Task, c.Token)
	switch {
	case refused != nil:
		return "", refused
	case c.Plan == "":
		return "", refuseWith(wire.CodeInvalid, "task %s brings no plan", c.Task)
	}
	s := *t.stage(task.Job, task.Stage)
	if s.Plan != "" {
		return s.Plan, nil
	}
	s.Plan = c.Plan
	if c.ReadsAll && t.level() >= featurelevel.DividedStages {
		s.Limit = 1
	}
	if s.Version > 0 {
		_, keyed := t.resolver(s.Job).resolve(&s)
		s.Key = resultKey(&s, keyed)
	}
	t.setStage(s, noChange)
	if cached := t.cachedResult(&s); cached != nil {
		t.reused = true
		t.reuseResult(s.Job, s.Name, cached)
		t.advanceJob(s.Job)
	}
	return c.Plan, nil
}
