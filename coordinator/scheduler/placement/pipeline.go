package placement

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
)

// expandPipeline returns the stages of a pipeline: extract → validate → features and shard → train → evaluate, plus any
// stages that the job file adds. Features are computed in parallel with training. A named model is registered, and is
// promoted if the job file requests it.
func expandPipeline(spec jobfile.Spec, run Run) ([]wire.Stage, error) {
	b := builder{}
	b.addAfter(extractStage(&b, spec, run))
	b.addAfter(validateStage(&b, spec, run), "extract")
	split, inputs := splitSettings(spec, "extract")
	b.addAfter(featuresStage(&b, spec, run, split), "validate")
	data := map[string]string{dataset: "validate/" + dataset}
	if from := inputs[folds]; from != "" {
		data[folds] = from
	}
	b.addAfter(shardStage(&b, spec, split, data), "validate")
	after := b.addStudy(spec, split, inputs)
	b.addAfter(trainStage(&b, spec, split, inputs), after)
	b.addModelStages(spec, run, split, inputs)
	b.addPipelineScoring(spec, run)
	b.addItemReport(spec, run.Level, "validate/"+dataset)
	b.addFolds(spec, split, data, inputs, after)
	b.addStarter(spec, run, split)
	for _, n := range graphNodes(spec) {
		s, err := graphStage(n, run)
		b.err = errors.Join(b.err, err)
		b.stages = append(b.stages, s)
	}
	if b.err != nil {
		return nil, b.err
	}
	for k := range b.stages {
		s := &b.stages[k]
		s.Fresh = spec.Fresh
		if s.Kind != stagekind.Exec && stagekind.Of(s.Kind).Reusable {
			// Exec stages are excluded, because execStage decides whether their results are cached.
			s.Version = run.version(s.Kind)
		}
		if run.Backfill {
			s.Line = ""
		}
	}
	return sortStages(b.stages)
}

// version returns the version that stages of the given kind have in this run.
func (r Run) version(k stagekind.Kind) int { return stagekind.VersionAt(k, max(r.Level, 1)) }

// addAfter adds a stage that depends on the named stages.
func (b *builder) addAfter(s wire.Stage, after ...string) {
	s.After = after
	if after == nil {
		s.After = []string{}
	}
	b.add(s)
}

// sourceRetries is enough retries to outlast a source outage of about two minutes, since the backoff doubles up to one
// minute.
const sourceRetries = 7

// extractStage returns the stage that reads events from a file or a source.
func extractStage(b *builder, spec jobfile.Spec, run Run) wire.Stage {
	from := importStage(spec)
	var in wire.ImportSettings
	b.err = errors.Join(b.err, json.Unmarshal(from.Settings, &in))
	s := wire.Stage{Name: "extract", Kind: stagekind.Extract, Inputs: from.Inputs}
	set := wire.ExtractSettings{ImportSettings: in, Source: spec.Source}
	// Remove relative time bounds, such as "to: run". The validate stage applies them instead, so that the extraction
	// has all events and the next run can continue it incrementally.
	if set.Source.To == jobfile.Run {
		set.Source.To = ""
	}
	if _, isRelative := jobfile.ParseWindow(set.Source.From); isRelative {
		set.Source.From = ""
	}
	if spec.Source.Kind == settings.Attempts {
		set.Attempts.Course = spec.Course
		if spec.KeepHistory {
			set.Attempts.HistoryOf = spec.Register.Model
		}
	}
	s.Settings = b.settings(set)
	if spec.Source.Kind == "" {
		return s
	}
	if !spec.HasHistory() {
		delete(s.Inputs, events)
	}
	s.Retries = sourceRetries
	// s.Line identifies the series of extractions that build on each other. It does not include the stage's version,
	// because a new series would start from scratch, and the source may no longer have the events that earlier runs
	// extracted.
	sum := sha256.Sum256(append([]byte{1}, s.Settings...))
	s.Line = "extract/" + spec.Name + "/" + hex.EncodeToString(sum[:8])
	// A pipeline that combines a history file with live attempts always extracts from scratch, because a new attempt
	// can replace answers from that file.
	if !spec.Fresh && !run.Backfill && !spec.HasHistory() {
		s.Inputs["base"] = "~extraction"
	}
	return s
}

// validateStage returns the stage that checks the extracted events and makes the dataset.
func validateStage(b *builder, spec jobfile.Spec, run Run) wire.Stage {
	set := wire.ValidateSettings{Name: spec.Name, Spec: spec.Validate, Columns: spec.Data.Columns}
	if spec.Source.Kind == settings.Attempts {
		// Do not require an item or a response time. They are optional in attempts, and a job file cannot unset these
		// columns.
		set.Columns.Item = ""
		set.Columns.Elapsed = ""
	}
	if spec.HasHistory() {
		set.Columns.ID = "" // events from the history file need no IDs, so the column is not validated
	}
	setRelativeBounds(&set, spec, run)
	set.Exclude = jobfile.ExclusionSet(spec.Data.Exclude)
	s := wire.Stage{
		Name: "validate", Kind: stagekind.Validate, Line: "validate/" + spec.Name,
		Inputs: map[string]string{"extraction": "extract/extraction"}, Settings: b.settings(set),
	}
	if spec.Validate.Drift && !run.Backfill {
		s.Inputs["reference"] = "^profile"
	}
	return s
}

// setRelativeBounds resolves relative time bounds, such as "to: run", to Unix microseconds.
func setRelativeBounds(set *wire.ValidateSettings, spec jobfile.Spec, run Run) {
	if from, isRelative := spec.WindowStart(run.At); isRelative {
		set.From = from * 1000
	}
	if run.Backfill || spec.Source.To == jobfile.Run {
		set.To = run.At * 1000
	}
}

// featuresStage returns the stage that computes the feature set.
func featuresStage(b *builder, spec jobfile.Spec, run Run, split wire.Split) wire.Stage {
	set := wire.FeaturesSettings{Name: spec.Name, Spec: spec.Features, Split: split}
	switch cut := spec.Features.Cut; {
	case cut == jobfile.Run:
		set.Cut = run.At * 1000
	case cut != "":
		t, err := jobfile.ParseBound(cut)
		b.err = errors.Join(b.err, err)
		set.Cut = t.UnixMicro()
	}
	s := wire.Stage{
		Name: "features", Kind: stagekind.Features, Line: "features/" + spec.Name,
		Inputs: map[string]string{dataset: "validate/" + dataset}, Settings: b.settings(set),
	}
	if !run.Backfill {
		s.Inputs["base"] = "~features"
	}
	if spec.Split.File != "" {
		s.Inputs[folds] = "extract/" + folds
	}
	return s
}

// splitSettings returns the student split, and the inputs for the stages that use it. from names the stage that outputs
// the folds file.
func splitSettings(spec jobfile.Spec, from string) (wire.Split, map[string]string) {
	split := wire.Split{Column: spec.Split.Column, Test: spec.Split.Test, Valid: spec.Split.Valid, Seed: spec.Split.Seed}
	if spec.Split.By == jobfile.SplitByTime {
		split.Time = wire.TimeSplit{Span: spec.Split.TestSpan().Milliseconds(), Fraction: spec.Split.Test, From: spec.Split.TestStart()}
		split.Test = 0
	}
	inputs := map[string]string{shards: "shard/" + shards}
	if spec.Split.File != "" {
		split.File = folds
		inputs[folds] = from + "/" + folds
	}
	return split, inputs
}
