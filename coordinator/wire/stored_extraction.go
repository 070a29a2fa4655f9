package wire

import "encoding/json"

// StoredExtraction describes the newest extraction of the jobs with one name, whatever their settings. It may be the only copy
// of its answers. A renamed pipeline gets the feeding pipeline's extraction until it has its own.
type StoredExtraction struct {
	Hash     string          `json:"hash"`
	Settings json.RawMessage `json:"settings,omitempty"` // its ExtractSettings; empty if its job was deleted
	Lookup   string          `json:"lookup,omitempty"`   // the hash of its lookup file
	// Discard is true if the new job sets fresh, and so drops the stored answers on purpose.
	Discard bool `json:"discard,omitempty"`
}
