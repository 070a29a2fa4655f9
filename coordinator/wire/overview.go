package wire

// Overview summarises the state of a cluster.
type Overview struct {
	Production []ProductionModel `json:"production"`
	// Open lists unfinished jobs other than serving replicas: running jobs, then waiting jobs, each newest first.
	// OpenLeftOut counts the jobs that are omitted.
	Open        []JobView   `json:"open"`
	OpenLeftOut int         `json:"open_left_out,omitempty"`
	Attention   []Attention `json:"attention"` // items that need attention, newest first; alerts are not included
}

// ProductionModel is a model that has a production version or is serving.
type ProductionModel struct {
	Model
	AUC        float64         `json:"auc,omitempty"`        // AUC of the production version on held-out students
	Deployment *DeploymentView `json:"deployment,omitempty"` // null if the model is not serving
}

// AttentionKind says why something needs a person.
type AttentionKind string

// The kinds of what needs a person.
const (
	// JobFailed is the newest run of its name that was not stopped, and has failed within two weeks.
	JobFailed AttentionKind = "job_failed"
	// JobRefused is likewise, but a gate has refused its data or its model, so that no retry helps.
	JobRefused AttentionKind = "job_refused"
	// NotPromoted is a model's newest version, which has never been in production and does not pass its gates.
	NotPromoted AttentionKind = "not_promoted"
	// Promotable is likewise, but passes them.
	Promotable AttentionKind = "promotable"
	// TrafficTakenBack is a model's newest version, from which the leader has taken its traffic back.
	TrafficTakenBack AttentionKind = "traffic_taken_back"
)

// Attention is an item that needs attention until a user acts on it or dismisses its job (JobMarks).
type Attention struct {
	Kind    AttentionKind `json:"kind"`
	Job     string        `json:"job"`
	Model   string        `json:"model,omitempty"`
	Version int           `json:"version,omitempty"`
	Reason  string        `json:"reason"`
	Since   int64         `json:"since_ms"`
}
