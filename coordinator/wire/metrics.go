package wire

// The metrics of trainings, by epoch.
//
//	GET  /v1/jobs/{job}/metrics              JobMetrics
//	GET  /v1/compare?job=A&job=B&epochs=no   Comparison (without epochs=no: with curves)
//	POST /v1/tasks/epochs   PutEpochs        Outcome (a worker's)

// EpochMetrics are what one epoch of a training came to.
type EpochMetrics struct {
	Epoch         int     `json:"epoch"` // from 1
	Loss          float64 `json:"loss"`  // mean over the training part, nats an answer
	ValidLoss     float64 `json:"valid_loss"`
	ValidAUC      float64 `json:"valid_auc"`
	ValidAccuracy float64 `json:"valid_accuracy"`
	Rate          float64 `json:"learning_rate"`
	Seconds       float64 `json:"seconds,omitempty"` // with validation; 0: not known
	// Rejected is true if the epoch had the highest validation AUC so far, but did not become the best one because of its
	// validation log loss. It requires train.length: auto.
	Rejected bool `json:"rejected,omitempty"`
}

// PutEpochs adds epochs to those of a training stage, under the token of one of its tasks. Epochs that
// the stage has already are skipped; between them and the new ones none may be missing.
type PutEpochs struct {
	Task   string         `json:"task"`
	Token  uint64         `json:"token"`
	Epochs []EpochMetrics `json:"epochs"`
}

// StageEpochs is the record of a training stage's epochs, in order.
type StageEpochs struct {
	Job    string         `json:"job"`
	Stage  string         `json:"stage"`
	Epochs []EpochMetrics `json:"epochs"`
	Meta
}

// JobMetrics are the metrics of a job's trainings: of the model, of folds and of trials.
type JobMetrics struct {
	Job    string         `json:"job"`
	Name   string         `json:"name"`
	Status Status         `json:"status"`
	Stages []StageMetrics `json:"stages"`
}

// StageMetrics are the metrics of one training.
type StageMetrics struct {
	Stage   string         `json:"stage"`
	Kind    string         `json:"kind"`            // train | trial
	Of      string         `json:"of,omitempty"`    // the stage that it is a part of
	Fold    int            `json:"fold,omitempty"`  // of a cross-validation, from 1
	Trial   *int           `json:"trial,omitempty"` // of a study, from 0, at its furthest rung
	Status  Status         `json:"status"`
	Planned int            `json:"epochs_planned"`   // the most that it trains
	Length  string         `json:"length,omitempty"` // train.length; auto: validation log loss decides when training ends
	Reused  string         `json:"reused,omitempty"` // "JOB/STAGE" whose result, and epochs, these are
	Best    int            `json:"best_epoch"`       // with the highest validation AUC that was not rejected; 0 before one has ended
	Epochs  []EpochMetrics `json:"epochs"`
}

// BestEpoch returns the epoch with the highest validation AUC, the first of equals; nil if there is
// none. It skips rejected epochs.
func BestEpoch(epochs []EpochMetrics) *EpochMetrics {
	var best *EpochMetrics
	for k := range epochs {
		if !epochs[k].Rejected && (best == nil || epochs[k].ValidAUC > best.ValidAUC) {
			best = &epochs[k]
		}
	}
	return best
}

// Comparison sets jobs side by side.
type Comparison struct {
	Runs     []ComparedRun     `json:"runs"`
	Settings []ComparedSetting `json:"settings"` // those that differ, by key
}

// ComparedRun is a job with the metrics of its model.
type ComparedRun struct {
	ID        string         `json:"id"`
	Name      string         `json:"name"`
	Nickname  string         `json:"nickname,omitempty"` // see Job.NicknameOrDefault
	Marks     JobMarks       `json:"marks,omitzero"`
	Status    Status         `json:"status"`
	Submitted int64          `json:"submitted_ms"`
	Ended     int64          `json:"ended_ms"`
	Stage     string         `json:"stage"`            // that trains the model; empty: none does
	Best      *EpochMetrics  `json:"best,omitempty"`   // the epoch whose weights are the model
	Last      *EpochMetrics  `json:"last,omitempty"`   // the newest epoch
	Test      *Measures      `json:"test,omitempty"`   // on held-out students
	Epochs    []EpochMetrics `json:"epochs,omitempty"` // in order
}

// ComparedSetting is a setting of the compared jobs.
type ComparedSetting struct {
	Key    string `json:"key"`    // of the job file, such as train.lr
	Values []any  `json:"values"` // in the order of the runs; nil: the run has no such setting
}
