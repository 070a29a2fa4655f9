package wire

import "cohort/coordinator/jobfile"

// Predictor says what a worker needs to run a script's model.
type Predictor struct {
	Program  string `json:"program"`
	MemoryMB int64  `json:"memory_mb,omitempty"`
}

// PredictorOf returns the needs of a model's predictor, or nil if it has none.
func PredictorOf(m jobfile.ModelSpec) *Predictor {
	if m.Predictor == nil {
		return nil
	}
	return &Predictor{Program: m.Predictor.Command[0], MemoryMB: int64(m.Predictor.MemoryMB)}
}

// RunsPredictor reports whether a stage's tasks start the predictor of any model.
func (s *Stage) RunsPredictor() bool { return s.Predictor != nil || s.BaselinePredictor != nil }

// PredictorMemory returns the memory in MB that a task reserves for its predictors, which run one after the other.
func (s *Stage) PredictorMemory() (mb int64) {
	for _, p := range []*Predictor{s.Predictor, s.BaselinePredictor} {
		if p != nil {
			mb = max(mb, p.MemoryMB)
		}
	}
	return mb
}

// PackSettings are the settings of a pack stage, and the first entry of the archive that it makes.
type PackSettings struct {
	Command     []string `json:"command"`
	MemoryMB    int      `json:"memory_mb,omitempty"`
	Directories []string `json:"directories,omitempty"` // see ExecSettings
}

// PackedFile is the prefix of the inputs of a pack stage that become the predictor's files.
const PackedFile = "file/"
