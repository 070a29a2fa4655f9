package jobfile

// Repetition-aware knowledge tracing: LSTMs for the student, the skill and the item.
var _ = DefineModel(ModelKind{
	Name: ReKT, Items: true, Mastery: true, Contributions: 2, Rules: true, GPUOnRequest: true,
	Multiples: map[string]int{"model.hidden": rektUnitGroup},
	Defaults: func(s *Spec) {
		s.Model = ModelSpec{Kind: ReKT, Hidden: 32, Dropout: 0.3}
		s.Train.Schedule = Falling
		s.Train.Epochs = fallingEpochs
		s.Train.Patience = 0
		s.Train.Batch = 0
		s.Train.LR = 0
		s.DefaultEpochs = true
	},
	Check:         checkReKT,
	CheckTraining: checkReKTTraining,
	Size: func(m ModelSpec, skills int64) ModelSize {
		return ModelSize{Parameters: skills * int64(m.Hidden), Units: int64(m.Hidden)}
	},
	Work: func(m ModelSpec) int64 { return rektProducts * workOfLSTMProduct(m.Hidden) },
})

// rektProducts counts an input product and a recurrent product for each of the three LSTMs.
const rektProducts = 6

// rektUnitGroup is the number of hidden units that the kernels of rekt compute together.
const rektUnitGroup = 32

func checkReKT(report Report, m *ModelSpec) {
	if m.Hidden < rektUnitGroup || m.Hidden > 1024 || m.Hidden%rektUnitGroup != 0 {
		report("model.hidden", "is %d; for model kind rekt it must be a multiple of 32, from 32 to 1024", m.Hidden)
	}
	for _, f := range []struct {
		path string
		set  bool
	}{
		{"model.cell", m.Cell != ""},
		{"model.embed", m.Embed != 0},
		{"model.layers", m.Layers != 0},
		{"model.engine", m.Engine != "" && m.Engine != engineKernels},
		{"model.inputs", len(m.Inputs) > 0},
	} {
		if f.set {
			report(f.path, "applies only to model kind dkt; kind rekt accepts only hidden, dropout and forgetting")
		}
	}
}

func checkReKTTraining(report Report, t *TrainSpec) {
	if t.Precision == "bf16" {
		report("train.precision", "bf16 applies only to model kind dkt; kind rekt trains in fp32")
	}
	if t.Lazy {
		report("train.lazy", "applies only to model kind dkt; kind rekt always skips items that do not occur")
	}
}
