package expand

import "cohort/coordinator/jobfile"

// fingerprintOf returns the value of wire.ModelVersion.Fingerprint for a job file. It covers the settings that shape a model. It omits
// hardware, and everything that changes without an edit of those settings: uploaded tables, and the exclusions of resolved items.
// It also omits filters, because viewers see the fingerprint, and could guess a value that is a student's ID.
func (b *builder) fingerprintOf(spec jobfile.Spec) string {
	spec = spec.WithoutNamesFile()
	shaping := jobfile.Spec{
		Kind: spec.Kind, Model: spec.Model, Train: spec.Train, Tune: spec.Tune, Split: spec.Split, Mastered: spec.Mastered, Data: spec.Data,
	}
	shaping.Model.ValidAUC = false
	shaping.Train.Workers = jobfile.Workers{}
	shaping.Train.GPU = ""
	shaping.Train.Kernels = ""
	shaping.Split.File = ""
	shaping.Split.FileName = ""
	shaping.Data.Events = ""
	shaping.Data.EventsName = ""
	shaping.Data.Lookup.File = ""
	shaping.Data.Lookup.FileName = ""
	shaping.Data.Exclude = nil
	shaping.Data.Filter = nil
	shaping.Data.Shards = 0
	if p := spec.Model.Predictor; p != nil {
		shaping.Model.Predictor = &jobfile.PredictorSpec{Stage: p.Stage, Command: p.Command}
	}
	for _, n := range fittingCommands(spec) {
		command := jobfile.ExecSpec{Command: n.Exec.Command, Env: n.Exec.Env, Inputs: n.Exec.Inputs, Outputs: n.Exec.Outputs}
		shaping.Stages = append(shaping.Stages, jobfile.GraphNode{Name: n.Name, Exec: command})
	}
	text, err := shaping.Text()
	b.addError(err)
	return hashJobFile(text)[:fingerprintDigits]
}
