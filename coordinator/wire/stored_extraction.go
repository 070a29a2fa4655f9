package wire

import "encoding/json"

// StoredExtraction describes the stored answers that a run continues. They may be the only copy. From feature level 27, a worker
// builds on no other extraction. Below that level, it is the newest extraction of the jobs with one name, whatever their settings.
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
