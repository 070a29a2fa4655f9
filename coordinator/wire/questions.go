package wire

import "strings"

// QuestionSums says how a version of a model has done since it was deployed: how its predictions of the live answers to each
// question went, if it learns of them, and of all on each day. The sums follow from the version, the log of attempts and its segments.
type QuestionSums struct {
	Model    string `json:"model"`
	Version  int    `json:"version"`
	Began    uint64 `json:"began"`    // where the log ended when the version got traffic for the first time
	Position uint64 `json:"position"` // Seq of the last attempt that counts
	Blob     string `json:"blob"`     // with the sums, see checkpoint.Learned; empty: there are none
	// Bases has the hashes of the blobs that Blob builds on, separated by spaces; see checkpoint.LearnedStack. It is empty if Blob
	// is self-contained, and must be replaced whenever Blob is.
	Bases string `json:"bases,omitempty"`
	// Counts is a blob that has the same answers by day and by what was predicted for them, up to Counted. They stay when the
	// sums begin anew.
	Counts  string `json:"counts,omitempty"`
	Counted uint64 `json:"counted,omitempty"`
	// Inputs is a digest of the settings under which all of the sums were computed, from LevelScale on. It is empty if they are
	// unknown or have changed. An erasure cannot recompute a student's part then.
	Inputs string `json:"inputs,omitempty"`
	Meta
}

// Blobs returns the hashes of all blobs that hold the sums.
func (q *QuestionSums) Blobs() []string { return strings.Fields(q.Bases + " " + q.Blob) }

// PutQuestions begins the sums of a version, which has none, at the end of the log, or replaces those that CheckIndex
// names by later ones.
type PutQuestions struct {
	Model      string `json:"model"`
	Version    int    `json:"version"`
	Position   uint64 `json:"position,omitempty"`
	Blob       string `json:"blob,omitempty"`
	Bases      string `json:"bases,omitempty"`       // as in QuestionSums; from LevelScale on
	Counts     string `json:"counts,omitempty"`      // likewise; from LevelLiveCounts on
	Inputs     string `json:"inputs,omitempty"`      // of the answers that were added; see QuestionSums
	CheckIndex uint64 `json:"check_index,omitempty"` // ModifyIndex of the sums that these continue; 0: there are none
}

// ItemsReply lists questions by how far their answers deviate from the model's expectation, largest deviation first.
type ItemsReply struct {
	Model ServedModel `json:"model"`
	Items []LiveItem  `json:"items"`
}

// LiveItem has the statistics of a question's answers since the model was deployed.
type LiveItem struct {
	Item     string  `json:"item"`
	Answers  int64   `json:"answers"`
	Right    int64   `json:"right"`
	Expected float64 `json:"expected"` // expected number of correct answers, based on the training data
	// Deviation is Right minus Expected, in standard deviations.
	Deviation  float64 `json:"deviation"`
	Correction float64 `json:"correction"`    // the correction that the model currently adds to the question's logit
	New        bool    `json:"new,omitempty"` // the question does not occur in the training data
}
