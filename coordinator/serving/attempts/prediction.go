package attempts

// Prediction is a model's prediction just before an answer.
type Prediction struct {
	P        float32 // P(correct), or -1 if the model made no prediction
	Mastered bool    // the skill counted as mastered after the previous answer on it
}

// Timeline is a student's answers as a model version sees them, including exported answers. The position of an answer is its
// index in the timeline.
type Timeline struct {
	// Key is the same for two timelines of a version only if one is a prefix of the other.
	Key       string
	End       uint64            // number of answers
	Positions map[uint64]uint64 // of the requested attempts that are not excluded, by Seq
	// Answers returns the answers at the positions [from, to). The caller must not change them.
	Answers func(from, to uint64) ([]Answer, error)
}
