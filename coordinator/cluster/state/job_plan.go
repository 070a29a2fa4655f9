package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// PlanStages is a dry run of submitting stages under a job name. It returns what would happen to each stage, and why. It
// does not query data sources, so it cannot tell whether a source has new data, or whether later stages would reuse
// cached results.
func PlanStages(v *View, name string, stages []wire.Stage) []wire.PlannedStage {
	p := &planner{v: v, name: name, outputs: map[string]map[string]string{}, action: map[string]wire.Action{}}
	for _, s := range stages {
		p.facts = cmp.Or(p.facts, s.Facts)
	}
	plan := make([]wire.PlannedStage, len(stages))
	for k, s := range stages {
		action, why := p.planStage(&s)
		plan[k] = wire.PlannedStage{Stage: stages[k], Action: action, Why: why}
		p.action[s.Name] = action
		if s.TrainingSkip != nil && action == wire.ActionReuse {
			p.planTrainingSkip(&s, stages)
		}
	}
	return plan
}

// planner holds the plan for the stages visited so far.
type planner struct {
	v       *View
	name    string
	facts   *wire.RunFacts
	outputs map[string]map[string]string // stage → output → hash, for stages with a cached result
	action  map[string]wire.Action
	adopted map[string]*wire.Stage // the earlier stages whose results a run that skips its training would take
}

// planTrainingSkip fills p.adopted if the run would skip its training. validate has a cached result.
func (p *planner) planTrainingSkip(validate *wire.Stage, stages []wire.Stage) {
	t := &tx{Txn: p.v.txn}
	var stored []*wire.Stage
	for _, s := range stages {
		s.Code = t.codeVersion(&s)
		stored = append(stored, &s)
	}
	last := p.v.findRepeatedRun(p.name, validate.TrainingSkip, stored)
	if last == nil || !p.v.wasTrainedOn(last, p.outputs[validate.Name]["dataset"]) {
		return
	}
	p.adopted = map[string]*wire.Stage{}
	for _, name := range validate.TrainingSkip.Stages {
		p.adopted[name] = t.stage(last.Job, name)
	}
}

// planStage returns what would be done with a stage, and why. The action is wire.ActionAsk if it depends on whether a
// data source has new data. For a stage that would reuse a result, planStage also records the outputs in p.outputs.
func (p *planner) planStage(s *wire.Stage) (wire.Action, string) {
	if earlier := p.adopted[s.Name]; earlier != nil {
		p.outputs[s.Name] = earlier.Outputs
		return wire.ActionReuse, "unchanged since " + OriginOf(earlier)
	}
	for _, dependency := range s.After {
		if p.action[dependency] == wire.ActionRun {
			return wire.ActionRun, "stage " + dependency + " runs before it"
		}
	}
	for _, dependency := range s.After {
		if p.action[dependency] == wire.ActionAsk {
			return wire.ActionAsk, "if stage " + dependency + " finds something new"
		}
	}

	_, keyed := p.resolver().resolve(s)
	switch {
	case s.Fresh && s.Kind == stagekind.Exec:
		return wire.ActionRun, "a command always runs if its job has a schedule or is fresh"
	case s.Fresh:
		return wire.ActionRun, "a fresh run was requested"
	case s.Version == 0:
		return wire.ActionRun, whyNotCached(s.Kind)
	case readsSource(s):
		return p.planExtraction(s)
	}
	if s.Fan {
		return p.planFan(s)
	}

	key := resultKey(s, keyed)
	if cached := firstRecord[wire.CachedResult](p.v.txn, tableCachedResults, "id", key); cached != nil {
		p.outputs[s.Name] = cached.Outputs
		return wire.ActionReuse, "unchanged since " + cached.Job + "/" + cached.Stage
	}
	return wire.ActionRun, p.describeChanges(s, keyed)
}

// planExtraction plans a stage that reads a source.
func (p *planner) planExtraction(s *wire.Stage) (wire.Action, string) {
	if p.v.hasAnswerSets() {
		return p.planStoredAnswers(s)
	}
	if r := p.v.findRename(p.facts, s.Line); r != nil && r.inherits {
		return wire.ActionRun, "continues from the stored answers of pipeline " + r.feeder.facts.Pipeline
	}
	if latest := p.v.latestResult(s.Line); latest != nil {
		return wire.ActionAsk, "reads what the source has added since " + latest.Job + "/" + latest.Stage
	}
	return wire.ActionRun, "reads the whole source"
}

// resolver returns a resolver that takes the outputs of earlier stages from the plan so far.
func (p *planner) resolver() resolver {
	return resolver{
		output: func(stage, output string) string { return p.outputs[stage][output] },
		latestResult: func(line string) *wire.LatestResult {
			return firstRecord[wire.LatestResult](p.v.txn, tableLatestResults, "id", line)
		},
		weights: func(model string) string { return weightsInProduction(p.v.txn, model) },
	}
}

// whyNotCached explains why a stage without a code version is never cached.
func whyNotCached(kind stagekind.Kind) string {
	switch {
	case kind == stagekind.Exec:
		return "a command without inputs or outputs always runs"
	case stagekind.Of(kind).Reusable:
		return "results of a stage of kind " + string(kind) + " are cached only by pipelines"
	}
	return "results of a stage of kind " + string(kind) + " are not cached"
}

// describeChanges describes what has changed since the same stage last ran in a job of the same name.
func (p *planner) describeChanges(s *wire.Stage, inputs map[string]string) string {
	old := p.findLastStage(s.Name)
	switch {
	case old == nil:
		return "has not been run before"
	case old.Status != wire.Done:
		return fmt.Sprintf("is %s in %s", old.Status, old.Job)
	case old.Version != s.Version:
		return fmt.Sprintf("stages of kind %s are now at version %d; %s used version %d", s.Kind, s.Version, old.Job, old.Version)
	}
	var changed []string
	for _, name := range slices.Sorted(maps.Keys(inputs)) {
		isReleased := old.Kind == stagekind.Validate && name == acceptedInput // see releaseBaseline
		if !isReleased && old.Resolved[name] != inputs[name] {
			changed = append(changed, "input "+name)
		}
	}
	jobFileKeys := strings.NewReplacer("train.train.", "train.", "train.model.", "model.") // a tuning stage nests its base settings
	for _, path := range differingPaths("", old.Settings, s.Settings) {
		changed = append(changed, jobFileKeys.Replace(path))
	}
	const maxListed = 4
	if len(changed) > maxListed {
		changed = append(changed[:maxListed], fmt.Sprintf("%d more", len(changed)-maxListed))
	}
	if len(changed) == 0 {
		return "differs from " + old.Job
	}
	return strings.Join(changed, ", ") + " changed since " + old.Job
}

// planFan plans a fan-out stage, whose parts are not known in advance. It looks for an earlier fan with the same
// settings whose dependencies had the same outputs, because the parts would then have the same results. A failed part
// has no cached result, so it runs again.
func (p *planner) planFan(s *wire.Stage) (wire.Action, string) {
	for _, j := range p.v.JobsNamed(nil, p.name, maxSearchedJobs) {
		old, ok := p.v.Stage(nil, j.ID, s.Name)
		if !ok || old.Status != wire.Done || old.Version != s.Version {
			continue
		}
		changedSettings := differingPaths("", old.Settings, s.Settings)
		if len(changedSettings) > 0 || !p.hadPlannedOutputs(j.ID, s.After) {
			continue
		}
		if part, found := p.findUnusablePart(j.ID, s.Name); found {
			return wire.ActionRun, fmt.Sprintf("%s left no reusable result in %s and will run again", part, j.ID)
		}
		p.outputs[s.Name] = old.Outputs
		return wire.ActionReuse, "unchanged since " + j.ID + "/" + s.Name
	}
	return wire.ActionRun, p.describeChanges(s, nil)
}

// hadPlannedOutputs reports whether the named stages of an earlier job had the same outputs as they have in the plan.
func (p *planner) hadPlannedOutputs(job string, stages []string) bool {
	for _, name := range stages {
		old, ok := p.v.Stage(nil, job, name)
		if !ok || !maps.Equal(old.Outputs, p.outputs[name]) {
			return false
		}
	}
	return true
}

// findUnusablePart returns a part of an earlier fan whose result cannot be reused, if there is one. A result cannot be
// reused if the part is not done, or if its kind now has another code version.
func (p *planner) findUnusablePart(job, fan string) (part string, found bool) {
	for _, s := range p.v.Parts(nil, job, fan) {
		if s.Status != wire.Done || s.Version != stagekind.VersionAt(s.Kind, p.v.Level()) {
			return s.Name, true
		}
	}
	return "", false
}

// maxSearchedJobs is the maximum number of jobs of the same name that are searched for an earlier stage.
const maxSearchedJobs = 20

// findLastStage returns the newest stage with the given name in jobs named p.name, or nil.
func (p *planner) findLastStage(stage string) *wire.Stage {
	for _, j := range p.v.JobsNamed(nil, p.name, maxSearchedJobs) {
		if s, ok := p.v.Stage(nil, j.ID, stage); ok {
			return s
		}
	}
	return nil
}

// differingPaths lists the paths, such as "model.hidden", at which two JSON objects differ. path is the path of a and b
// themselves, and is "" at the top level.
func differingPaths(path string, a, b json.RawMessage) []string {
	var fieldsA, fieldsB map[string]json.RawMessage
	if json.Unmarshal(a, &fieldsA) != nil || json.Unmarshal(b, &fieldsB) != nil {
		// At least one value is not an object, so compare the texts.
		if string(a) == string(b) {
			return nil
		}
		return []string{path}
	}

	union := map[string]json.RawMessage{}
	maps.Copy(union, fieldsA)
	maps.Copy(union, fieldsB)
	var paths []string
	for _, name := range slices.Sorted(maps.Keys(union)) {
		fieldPath := strings.TrimPrefix(path+"."+name, ".")
		paths = append(paths, differingPaths(fieldPath, fieldsA[name], fieldsB[name])...)
	}
	return paths
}
