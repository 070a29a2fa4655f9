package wire

// TrainingSkip lets a pipeline's run keep the model of the last successful run, instead of training again. It belongs to
// the validate stage, and is decided when that stage succeeds. It requires feature level 24.
type TrainingSkip struct {
	// Stages names the stages that take their results from the last successful run.
	Stages []string `json:"stages"`
	// Model is the name of the registered model, if there is one.
	Model string `json:"model,omitempty"`
	// Settings is a fingerprint of the job file, including its exclusions.
	Settings string `json:"settings"`
	// Never makes this run train. Later runs may still keep its model.
	Never bool `json:"never,omitempty"`
	// MinNew lets a run wait while its new answers are less than this fraction of the last training run's answers. It
	// waits only if that training run was after TrainedAfter.
	MinNew       float64 `json:"min_new,omitempty"`
	TrainedAfter int64   `json:"trained_after_ms,omitempty"`

	// Reason says why the training was skipped. It is empty if the run trains.
	Reason string `json:"reason,omitempty"`
	// Trained describes the run that trained this run's model.
	Trained TrainingRun `json:"trained,omitzero"`
	// Production is the version that was in production when the run succeeded.
	Production int `json:"production,omitempty"`
}

// TrainingRun describes a pipeline's run that has trained a model.
type TrainingRun struct {
	Job string `json:"job"`
	At  int64  `json:"at_ms"`
	// Answers is the size of the validated dataset. Extracted also counts the answers that validation has left out, such as
	// those before a moving source.from.
	Answers   int64 `json:"answers"`
	Extracted int64 `json:"extracted"`
}

// SkipReason returns why a pipeline's run skipped its training, or "" if it did not.
func (j *JobView) SkipReason() string {
	if j.Kind != "pipeline" {
		return ""
	}
	return j.Result.Only("skipped").Summary().Skipped
}
