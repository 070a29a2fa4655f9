package wire

// Requests and replies of the part of the API by which students are forgotten.
//
//	POST /v1/forgotten  ForgetStudentsRequest  ForgottenReply
//	POST /v1/forgotten/found  ForgetStudentsRequest  FoundStudents
//	GET  /v1/forgotten  -                      ForgottenReply

// ForgetStudentsRequest asks to forget students.
type ForgetStudentsRequest struct {
	Students []StudentToForget `json:"students,omitempty"`
	// Records are of students whom a cluster has forgotten whose backup is restored.
	Records []ForgottenStudent `json:"records,omitempty"`
}

// StudentToForget names a student.
type StudentToForget struct {
	Student string `json:"student"` // the id as the application writes it
	// Masked are her ids in data sets whose mask key no coordinator knows, by the key's fingerprint.
	Masked map[string]string `json:"masked,omitempty"`
}

// FoundStudents says what the cluster has of students, in the order of the request.
type FoundStudents struct {
	Students []FoundStudent `json:"students"`
}

// FoundStudent is what would be erased of a student.
type FoundStudent struct {
	Student   string   `json:"student"`
	Attempts  uint64   `json:"attempts"`  // in the attempt log
	Datasets  []string `json:"datasets"`  // data sets with answers of hers
	Forgotten bool     `json:"forgotten"` // she is forgotten already
}

// ForgottenReply says which students are forgotten, and what is still to be done.
type ForgottenReply struct {
	Students []*ForgottenStudent `json:"students"`
	// Waiting are jobs that have not ended and read data of the students, which are erased afterwards.
	Waiting []string `json:"waiting"`
	// Disks are the coordinators whose disks are not clean yet.
	Disks []string `json:"disks"`
	// Blocked is the error of the last attempt to erase, such as a blob that is lost and not written off.
	Blocked string `json:"blocked,omitempty"`
	// MLflowUnsearched reports that the records of MLflow's clients are erased only once their journal is restored.
	MLflowUnsearched bool `json:"mlflow_unsearched,omitempty"`
}
