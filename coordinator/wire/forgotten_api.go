package wire

// HTTP routes for erasing students:
//
//	POST /v1/forgotten  ForgetStudentsRequest  ForgottenReply
//	POST /v1/forgotten/found  ForgetStudentsRequest  FoundStudents
//	GET  /v1/forgotten  -                      ForgottenReply

// ForgetStudentsRequest requests the erasure of students.
type ForgetStudentsRequest struct {
	Students []StudentToForget `json:"students,omitempty"`
	// Records are the erasure records of a cluster whose backup is being restored.
	Records []ForgottenStudent `json:"records,omitempty"`
}

// StudentToForget identifies a student to erase.
type StudentToForget struct {
	Student string `json:"student"` // the unmasked ID, as the application sends it
	// Masked maps the fingerprint of a mask key to the student's masked id. It is needed for datasets whose mask key is
	// unknown to the coordinators.
	Masked map[string]string `json:"masked,omitempty"`
	// Exact means that Student is the full ID. Otherwise it also matches the name of an xAPI account whose ID includes the site.
	Exact bool `json:"exact,omitempty"`
	// MaskedFullIDs has the value of Masked for each full ID that Student may match, such as "site / name". Datasets list their sites.
	MaskedFullIDs map[string]map[string]string `json:"masked_full_ids,omitempty"`
}

// FoundStudents lists the data that the cluster holds about each student, in request order.
type FoundStudents struct {
	Students []FoundStudent `json:"students"`
	// Deadline is the deadline that an erasure would get now; 0 if models are retrained at once.
	Deadline int64 `json:"deadline_ms,omitempty"`
}

// FoundStudent lists the data that erasing a student would remove.
type FoundStudent struct {
	Student   string   `json:"student"`
	Attempts  uint64   `json:"attempts"`  // number of attempts in the attempt log
	Datasets  []string `json:"datasets"`  // datasets that contain the student's answers
	Forgotten bool     `json:"forgotten"` // the student is already erased
	// FullID is the ID that would be erased, if Student is the name of an xAPI account whose ID includes the site.
	FullID string `json:"full_id,omitempty"`
	// OnlyInUploads means that the student has no other data than rows of uploaded files, such as rows that a filter left out.
	OnlyInUploads bool `json:"only_in_uploads,omitempty"`
}

// ForgottenReply lists the erased students and the erasure work that remains.
type ForgottenReply struct {
	Students []*ForgottenStudent `json:"students"`
	// Digest identifies the set of erased students. It is set only if the request has the parameter digest.
	Digest string `json:"digest,omitempty"`
	// Waiting lists unfinished jobs that read the students' data. That data is erased after the jobs end.
	Waiting []string `json:"waiting"`
	// Disks lists the coordinators and running workers whose disks may still hold the students' data.
	Disks []string `json:"disks"`
	// AbsentWorkers lists the workers that cannot report an empty cache, because they are down. A worker
	// empties its cache when it returns.
	AbsentWorkers []string `json:"absent_workers,omitempty"`
	// Models lists the model versions whose weights must be deleted before an erasure can be certified.
	Models []BlockingVersion `json:"models"`
	// Blocked is the error that stopped the last erasure pass, such as a lost blob that has not been written off.
	Blocked string `json:"blocked,omitempty"`
	// MLflowUnsearched means that the erasure of MLflow runs is waiting until their lost journal is restored.
	MLflowUnsearched bool `json:"mlflow_unsearched,omitempty"`
}

// BlockingVersion is a model version that was trained on an erased student's data and still has its weights.
type BlockingVersion struct {
	Model   string   `json:"model"`
	Version int      `json:"version"`
	Reason  string   `json:"reason"`  // why the weights remain
	Records []string `json:"records"` // ids of the erasure records that are waiting for this version
}
