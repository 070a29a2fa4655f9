package jobfile

// Repetition-aware knowledge tracing: LSTMs for the student, the skill and the item.
var _ = defineModel(modelKind{
	name: ReKT, items: true, mastery: true, contributions: 2, gpuOnRequest: true,
	defaults: func(s *Spec) {
		s.Model = ModelSpec{Kind: ReKT, Hidden: 32, Dropout: 0.3}
		s.Train.Schedule, s.Train.Epochs, s.Train.Patience, s.Train.Batch, s.Train.LR = Falling, fallingEpochs, 0, 0, 0
		s.DefaultEpochs = true
	},
	check:         checkReKT,
	checkTraining: checkReKTTraining,
	unserved:      func(ModelSpec) string { return "" },
	size: func(m ModelSpec, skills int64) ModelSize {
		return ModelSize{Parameters: skills * int64(m.Hidden), Units: int64(m.Hidden)}
	},
})

func checkReKT(d *decoder, m *ModelSpec) {
	if m.Hidden < 32 || m.Hidden > 1024 || m.Hidden%32 != 0 {
		d.at("model.hidden", "is %d; for model kind rekt it must be a multiple of 32, from 32 to 1024", m.Hidden)
	}
	for _, f := range []struct {
		path string
		set  bool
	}{
		{"model.cell", m.Cell != ""},
		{"model.embed", m.Embed != 0},
		{"model.layers", m.Layers != 0},
		{"model.engine", m.Engine != "" && m.Engine != "kernels"},
		{"model.inputs", len(m.Inputs) > 0},
	} {
		if f.set {
			d.at(f.path, "applies only to model kind dkt; kind rekt accepts only hidden and dropout")
		}
	}
}

func checkReKTTraining(d *decoder, t *TrainSpec) {
	if t.Precision == "bf16" {
		d.at("train.precision", "bf16 applies only to model kind dkt; kind rekt trains in fp32")
	}
	if t.Lazy {
		d.at("train.lazy", "applies only to model kind dkt; kind rekt always skips items that do not occur")
	}
}
