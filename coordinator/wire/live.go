package wire

// LiveStats are the gateways' statistics for a serving version. Requests, Errors and P99MS cover about the last ten
// seconds, starting at Since. Answers are less frequent, so their statistics cover up to the last 1,000 answers of the
// past five minutes.
type LiveStats struct {
	Version  int     `json:"version"`
	Since    int64   `json:"since_ms"` // Unix milliseconds
	Requests int64   `json:"requests"`
	Errors   int64   `json:"errors"`           // requests that no replica served successfully
	P99MS    float64 `json:"p99_ms,omitempty"` // 0 if there were no requests
	// Rate is the number of requests per second. It is absent if there were no requests.
	Rate float64 `json:"requests_per_second,omitempty"`
	// Predicted is the sum of the probabilities that were predicted for the incoming answers. Right is the number of
	// correct answers, and Answers is the total number.
	Predicted float64 `json:"predicted"`
	Right     int64   `json:"right"`
	Answers   int64   `json:"answers"`
	// AUC is the area under the ROC curve of these answers. It is absent if all answers have the same outcome.
	AUC *float64 `json:"auc,omitempty"`
	// Comparison compares the version with the version that a rollback would return to. It is present during a rollout and for
	// an hour afterwards.
	Comparison *LiveComparison `json:"comparison,omitempty"`
	// LatencyComparison compares the version's latency with that of the version that a rollback would return to. It is
	// present only while the version exceeds the deployment's latency threshold.
	LatencyComparison *LatencyComparison `json:"latency_comparison,omitempty"`
	// RelativeWork is the version's work per answer, as a multiple of that of the version that a rollback would return to. It follows
	// from the models' shapes, and is present only while over a quarter of the version's requests exceed the latency threshold.
	RelativeWork float64 `json:"relative_work,omitempty"`
}

// LatencyComparison compares two versions on slow requests that the gateways have repeated on both.
type LatencyComparison struct {
	Version     int     `json:"version"` // the baseline
	Requests    int     `json:"requests"`
	CandidateMS float64 `json:"candidate_ms"` // mean latency
	QueuedMS    float64 `json:"queued_ms"`    // the part of CandidateMS that was spent waiting for the replica's other requests
	BaselineMS  float64 `json:"baseline_ms"`  // mean latency
	// BaselineFaster is true if the baseline is clearly faster than the candidate.
	BaselineFaster bool `json:"baseline_faster"`
}

// LatencyPair has the latencies of one request that a gateway sent to two versions at the same moment. They are 0 if the
// baseline did not respond successfully.
type LatencyPair struct {
	Version     int     `json:"version"` // the baseline
	CandidateMS float64 `json:"candidate_ms"`
	QueuedMS    float64 `json:"queued_ms"` // the part of CandidateMS that was spent waiting for the replica's other requests
	BaselineMS  float64 `json:"baseline_ms"`
}

// LiveComparison compares two versions on the same live answers.
type LiveComparison struct {
	Version   int         `json:"version"` // the baseline
	Students  int         `json:"students"`
	Answers   int64       `json:"answers"`
	Candidate LiveQuality `json:"candidate"`
	Baseline  LiveQuality `json:"baseline"`
	// Significant is true if the candidate's log loss is significantly higher than the baseline's.
	Significant bool `json:"significant"`
}

// LiveQuality has the metrics of one version in a comparison.
type LiveQuality struct {
	LogLoss float64 `json:"log_loss"`
	Bias    float64 `json:"bias"`          // the mean prediction minus the fraction of correct answers
	AUC     float64 `json:"auc,omitempty"` // absent if there are too few correct or incorrect answers
}

// ErrorRate returns the fraction of requests that failed, or 0 if there were none.
func (s LiveStats) ErrorRate() float64 {
	if s.Requests == 0 {
		return 0
	}
	return float64(s.Errors) / float64(s.Requests)
}

// Calibration returns the absolute difference between the mean prediction and the fraction of correct answers, or 0 if
// there are no answers.
func (s LiveStats) Calibration() float64 {
	if s.Answers == 0 {
		return 0
	}
	off := (s.Predicted - float64(s.Right)) / float64(s.Answers)
	return max(off, -off)
}
