package placement

import (
	"encoding/json"
	"maps"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Reproduce returns the stages that make a registered model again from the same source
// positions, and compare it with the record: extract → validate → data (compares the dataset) →
// shard → train → reproduce (compares the weights). spec is the file of the job that made the
// model, run describes that job's run, and hash is that of the manifest m. No cached result is
// taken.
func Reproduce(spec jobfile.Spec, run Run, m wire.ModelManifest, hash string) ([]wire.Stage, error) {
	b := builder{}
	s := extractStage(&b, spec, Run{At: run.At, Backfill: true, Level: run.Level})
	s.Inputs["recorded"], s.Line = m.Extraction, ""
	b.addAfter(s)
	s = validateStage(&b, spec, run)
	s.Inputs, s.Line = map[string]string{extraction: "extract/" + extraction}, ""
	set := wire.ValidateSettings{Name: spec.Name, Spec: jobfile.ValidateSpec{Skew: spec.Validate.Skew}, Columns: spec.Data.Columns}
	setMovingBounds(&set, spec, run)
	s.Settings = b.settings(set) // without the checks, which the data passed at the time
	b.addAfter(s, "extract")
	b.addAfter(compareStage("data", hash, map[string]string{dataset: "validate/" + dataset, "difference": "extract/difference"}), "validate")

	_, inputs := splitSettings(spec, "extract")
	data := maps.Clone(inputs)
	data[dataset] = "validate/" + dataset
	delete(data, shards)
	spec.Model = m.Spec
	b.addAfter(shardStage(&b, spec, m.Split, data), "data")
	b.addAfter(withGPU(spec, wire.Stage{
		Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: spec.Train.Workers.Max, Min: spec.Train.Workers.Min, Inputs: inputs,
		Settings: b.settings(wire.TrainSettings{Window: m.Window, Split: m.Split, Model: m.Spec, Train: m.Train, Mastered: spec.Mastered}),
	}), "shard")
	b.addAfter(compareStage("reproduce", hash, map[string]string{weights: "train/" + weights}), "train")
	if b.err != nil {
		return nil, b.err
	}
	return b.stages, nil
}

// compareStage returns a stage that compares its inputs with a manifest.
func compareStage(name, hash string, inputs map[string]string) wire.Stage {
	inputs[manifest] = hash
	return wire.Stage{Name: name, Kind: stagekind.Compare, Inputs: inputs, Settings: []byte("{}")}
}

// OriginalRun returns what a job was run for. If its data were checked with an upper bound of
// time, the run counts as a backfill, so that later events are left out again.
func OriginalRun(v *state.View, j *wire.Job) Run {
	run := Run{At: j.At, Level: v.Level()}
	var set wire.ValidateSettings
	if s, ok := v.Stage(nil, j.ID, "validate"); ok && json.Unmarshal(s.Settings, &set) == nil {
		run.Backfill = set.To > 0
	}
	return run
}
