package wire

// The values of ItemResolution.Verdict.
const (
	// VerdictSound dismisses a finding until the evidence changes.
	VerdictSound = "sound"
	// VerdictWrongKey excludes the answers that were given before the key was corrected.
	VerdictWrongKey = "wrong_key"
)

// MaxResolutions is the maximum number of resolutions of one course. Every run records the exclusions in its job file.
const MaxResolutions = 2000

// ResolveItemRequest resolves a finding of the item report.
type ResolveItemRequest struct {
	Model   string `json:"model,omitempty"` // NAME or NAME@VERSION; the default model if empty
	Item    string `json:"item"`
	Verdict string `json:"verdict"` // "sound" or "wrong_key"
	// Until is the time at which a wrong key was corrected, as a date (midnight UTC) or in RFC 3339. The default is now.
	Until  string `json:"until,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// ItemResolution is an operator's decision about a question.
type ItemResolution struct {
	ID    string `json:"id"`
	Model string `json:"model"`
	// Course is the course whose models the resolution applies to. If it is empty, the resolution applies only to Model.
	// A wrong key also applies to the versions that keep the history of that course.
	Course  string `json:"course,omitempty"`
	Item    string `json:"item"`
	Verdict string `json:"verdict"`         // "sound" or "wrong_key"
	Until   string `json:"until,omitempty"` // for a wrong key: earlier answers do not count; RFC 3339
	Reason  string `json:"reason,omitempty"`
	By      string `json:"by"`
	Time    int64  `json:"time_ms"`
	// Dismissed is the evidence that was known when the question was declared sound.
	Dismissed *DismissedFinding `json:"dismissed,omitempty"`
}

// DismissedFinding holds the parts of an ItemReport that decide whether the evidence has changed.
type DismissedFinding struct {
	Finding string   `json:"finding"`
	Correct Estimate `json:"correct"`
}

// CourseResolutions holds the resolutions of one course, or of one model without a course.
type CourseResolutions struct {
	Course      string           `json:"course,omitempty"`
	Model       string           `json:"model,omitempty"` // empty if Course is set
	Resolutions []ItemResolution `json:"resolutions"`     // oldest first
}

// ResolveItem adds a resolution. The state sets its ID, author and time.
type ResolveItem struct {
	Resolution ItemResolution `json:"resolution"`
}

// UndoResolution deletes the resolution with an ID. The other fields describe it in the audit trail.
type UndoResolution struct {
	ID    string `json:"id"`
	Model string `json:"model"`
	Item  string `json:"item"`
}
