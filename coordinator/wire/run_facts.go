package wire

import "cohort/coordinator/jobfile"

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
}

// SetOrigin sets the facts that an Origin has.
func (f *RunFacts) SetOrigin(o jobfile.Origin) {
	f.Pipeline = o.Pipeline
	f.IDColumns = o.IDColumns()
	f.HasUpload = o.HasUpload
}
