package wire

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/settings"
)

// RunFacts describes a pipeline's run for the rules of its model's Feed. The leader derives it from the job file.
type RunFacts struct {
	Pipeline  string `json:"pipeline"` // for a retraining: the pipeline of the original job
	Model     string `json:"model"`
	Course    string `json:"course,omitempty"`
	IDColumns string `json:"id_columns,omitempty"` // see FedDataset
	HasUpload bool   `json:"has_upload,omitempty"`
	// Unattended is true unless a user has submitted or triggered the run.
	Unattended bool `json:"unattended,omitempty"`
	// End is the time from which the validation leaves answers out, or 0.
	End int64 `json:"end_ms,omitempty"`
	// Window is the length of a source.from that is relative to the run, or 0.
	Window int64 `json:"window_ms,omitempty"`
	// Source is a fingerprint of the source's location, the columns and the reference to the mask key.
	Source string `json:"source"`
	// Settings is a fingerprint of all settings of the extraction, except the pipeline's name.
	Settings string `json:"settings"`
	// Fingerprint and Scheduled are the values for the fields of ModelVersion. They require feature level 32.
	Fingerprint string `json:"fingerprint,omitempty"`
	Scheduled   bool   `json:"scheduled,omitempty"`
}

// SetOrigin sets the facts that an Origin has.
func (f *RunFacts) SetOrigin(o jobfile.Origin) {
	f.Pipeline = o.Pipeline
	f.IDColumns = o.IDColumns()
	f.HasUpload = o.HasUpload
}

// SetRange sets End and Window. at is the time of the run.
func (f *RunFacts) SetRange(s ValidateSettings, at int64) {
	f.End = s.To / 1000
	if s.From != 0 {
		f.Window = at - s.From/1000
	}
}

// SetExtraction sets the fingerprints. They are stored and compared, so a new setting must be absent from the JSON while it is unset.
func (f *RunFacts) SetExtraction(s ExtractSettings) {
	s.Name = ""
	s.Source.AcceptGap = false
	f.Settings = fingerprintJSON(s)
	src := s.Source
	f.Source = fingerprintJSON([]any{
		src.Kind, s.Columns, s.MaskKey,
		settings.Kafka{Brokers: src.Kafka.Brokers, Topics: src.Kafka.Topics, Columns: src.Kafka.Columns},
		src.Postgres.URL, src.Postgres.Table, src.Postgres.Query,
		src.Lake.URL, src.Lake.Pattern,
	})
}

// fingerprintJSON returns a digest that is shorter than a hash, which would look like a blob.
func fingerprintJSON(v any) string {
	text, _ := json.Marshal(v) // the settings of a stage are valid JSON
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}
