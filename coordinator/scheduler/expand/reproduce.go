package expand

import (
	"encoding/json"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Reproduce returns the stages that retrain a registered model from the same source positions and compare the result
// with its manifest: extract → validate → data (compares the dataset) → shard → train → reproduce (compares the
// weights). The stages use no cached results.
//
// spec and run describe the job that trained the model. m is the model's manifest, and hash is the manifest's hash.
func Reproduce(spec jobfile.Spec, run Run, m wire.ModelManifest, hash string) ([]wire.Stage, error) {
	spec = spec.WithoutNamesFile()
	b := builder{}
	extract := extractStage(&b, spec, run)
	delete(extract.Inputs, "base")
	extract.Inputs["recorded"] = m.Extraction
	extract.Line = ""
	b.addAfter(extract)
	b.addAfter(revalidateStage(&b, spec, run), "extract")
	compared := map[string]string{dataset: "validate/" + dataset, "difference": "extract/difference"}
	b.addAfter(compareStage("data", hash, compared), "validate")

	_, inputs := splitSettings(spec, "extract")
	spec.Model = m.Spec
	b.addAfter(shardStage(&b, spec, m.Split, withFolds("validate/"+dataset, inputs)), "data")
	set := wire.TrainSettings{Window: m.Window, Split: m.Split, Model: m.Spec, Train: m.Train, Mastered: spec.Mastered}
	b.addAfter(trainStageWith(&b, spec, set, inputs), "shard")
	b.addAfter(compareStage("reproduce", hash, map[string]string{weights: "train/" + weights}), "train")
	if b.err != nil {
		return nil, b.err
	}
	return b.stages, nil
}

// revalidateStage returns a validate stage that rebuilds the dataset. It omits the checks, which the data has already
// passed.
func revalidateStage(b *builder, spec jobfile.Spec, run Run) wire.Stage {
	s := validateStage(b, spec, run)
	s.Inputs = map[string]string{extraction: "extract/" + extraction}
	s.Line = ""

	set := wire.ValidateSettings{
		Name:    spec.Name,
		Spec:    jobfile.ValidateSpec{Skew: spec.Validate.Skew},
		Columns: spec.Data.Columns,
	}
	setRelativeBounds(&set, spec, run)
	set.Exclude = jobfile.ExclusionSet(spec.Data.Exclude)
	s.Settings = b.settings(set)
	return s
}

// compareStage returns a stage that compares its inputs with the manifest that has the given hash. It adds the manifest
// to inputs.
func compareStage(name, hash string, inputs map[string]string) wire.Stage {
	inputs[manifest] = hash
	return wire.Stage{Name: name, Kind: stagekind.Compare, Inputs: inputs, Settings: []byte("{}")}
}

// OriginalRun reconstructs the Run of a stored job. If the job's data was validated with an upper time bound, the run
// counts as a backfill, so that later events are excluded again.
func OriginalRun(v *state.View, j *wire.Job) Run {
	run := Run{At: j.At, Level: v.Level()}
	s, ok := v.Stage(nil, j.ID, "validate")
	if !ok {
		return run
	}
	var set wire.ValidateSettings
	if err := json.Unmarshal(s.Settings, &set); err == nil {
		run.Backfill = set.To > 0
	}
	return run
}
