package wire

import "encoding/json"

// TableRequest is the body of POST /v1/tables/invocations.
type TableRequest struct {
	// CSV is the table, with a header. It must have all rows of its students.
	CSV string `json:"csv"`
	// Columns is the training job's `data.columns`, without the optional columns that the table lacks.
	// Without `time`, the rows are in order.
	Columns map[string]any `json:"columns"`
	// MultiSkill is the training job's `data.multi_skill`.
	MultiSkill string `json:"multi_skill,omitempty"`
	// Params is as for /invocations.
	Params json.RawMessage `json:"params,omitempty"`
}

// TableReply is the response of /invocations, with the students.
type TableReply struct {
	// Students lists the students who have an answer, in order of first appearance.
	Students []string `json:"students"`
	// Predictions has an entry for each student.
	Predictions []json.RawMessage `json:"predictions"`
	// Unknown lists skills that the model does not know.
	Unknown []string `json:"unknown,omitempty"`
	// Warnings says which values were ignored.
	Warnings []string `json:"warnings,omitempty"`
}
