package wire

import "encoding/json"

// StoredExtraction describes the stored answers that a run continues. They may be the only copy. A worker builds on no other
// extraction.
type StoredExtraction struct {
	Hash     string          `json:"hash"`
	Settings json.RawMessage `json:"settings,omitempty"` // its ExtractSettings; empty if its job was deleted
	Lookup   string          `json:"lookup,omitempty"`   // the hash of its lookup file
	// Discard is true if the new job sets fresh, and so drops the stored answers on purpose.
	Discard bool `json:"discard,omitempty"`
	// Pipeline is set if the answers belong to the pipeline that feeds the run's model. The worker starts from them only if they
	// fit the run's settings; see TaskResult.Inherited. It requires feature level 27.
	Pipeline string `json:"pipeline,omitempty"`
}

// AnswerUse says what an extract stage does with its pipeline's stored answers. It is decided when the stage becomes ready.
type AnswerUse struct {
	From string `json:"from,omitempty"` // the LatestResult.Line from which the stage starts; empty if it starts without answers
	Line string `json:"line,omitempty"` // the LatestResult.Line that its result replaces; empty if it only reads
	// Stored is the value of Assignment.Stored. It is absent once the stage has succeeded, and in the API's views of a job.
	Stored *StoredExtraction `json:"stored,omitempty"`
	// Superseded is true if the stage only reads, because a run that was submitted later has stored answers.
	Superseded bool `json:"superseded,omitempty"`
	// Inherited is true if the stage has continued the answers of the pipeline that feeds its model.
	Inherited bool `json:"inherited,omitempty"`
	// Declined is true if those answers did not fit, and the stage was restarted with the answers of its own pipeline.
	Declined bool `json:"declined,omitempty"`
	// OmittedJob is LatestResult.OmittedJob of the answers from which the stage starts.
	OmittedJob string `json:"omitted_job,omitempty"`
}
