package wire

import "time"

// Retention has the rules by which the leader deletes jobs and files automatically.
type Retention struct {
	Jobs   time.Duration // a job is deleted this long after it has ended; 0 means never
	Newest int           // maximum number of ended jobs that are kept per name; 0 means no limit
	// Grace is the grace period. No job or version is deleted within this time after it was finished, and no file within this time
	// after it was last uploaded or looked up.
	Grace time.Duration
}

// LeastGrace is the minimum grace period with which a cluster deletes files automatically. A file must not be deleted
// between its upload and the command that refers to it.
const LeastGrace = time.Hour

// DefaultRetention returns the rules that apply if the coordinator's configuration file sets none.
func DefaultRetention() Retention {
	return Retention{Jobs: 365 * 24 * time.Hour, Newest: 1000, Grace: 24 * time.Hour}
}

// DeleteJobs deletes ended jobs and datasets, together with every record that only they needed: stages, cached results,
// evaluations, feature sets and datasets that no other job uses. Each coordinator then deletes the files that are no
// longer referenced.
type DeleteJobs struct {
	Jobs     []string `json:"jobs,omitempty"`
	Datasets []string `json:"datasets,omitempty"`
	// ByRule marks a deletion by the retention rules, which skips any job or dataset that is still needed or no longer
	// exists. Otherwise such an entry causes the command to be rejected.
	ByRule bool   `json:"by_rule,omitempty"`
	Reason string `json:"reason,omitempty"`
	// Surplus is deleted first, except for the versions and jobs that are still needed. It requires feature level 24.
	Surplus *Surplus `json:"surplus,omitempty"`
}

// Surplus lists the versions and jobs that exceed the register.keep of their pipelines.
type Surplus struct {
	// JobFiles has the hash of the job file that set each pipeline's limit, by pipeline name. If any of these files has been
	// replaced, nothing is deleted.
	JobFiles map[string]string `json:"job_files"`
	Versions []VersionRef      `json:"versions,omitempty"`
	Jobs     []string          `json:"jobs,omitempty"`
}

// MostDeleted is the maximum number of jobs in one DeleteJobs command.
const MostDeleted = 500

// DeleteRequest deletes a job or a dataset at a user's request.
type DeleteRequest struct {
	Reason string `json:"reason,omitempty"`
	// WithJobs also deletes the finished jobs that read the dataset.
	WithJobs bool `json:"with_jobs,omitempty"`
}

// CleanRequest applies the retention rules.
type CleanRequest struct {
	DryRun bool `json:"dry_run,omitempty"` // only report what would be removed
}

// CleanReply reports what was removed or, in a dry run, would be removed.
type CleanReply struct {
	Jobs     []DeletedJob `json:"jobs"`
	Datasets []Dataset    `json:"datasets"` // datasets that only the deleted jobs used
	// Versions lists the model versions that exceed the register.keep of their pipelines.
	Versions []DeletedVersion `json:"versions,omitempty"`
	// Files and Bytes count the leader's files that are unreferenced once the jobs are deleted. The other coordinators
	// have about as many.
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
	// Fresh and FreshBytes count unreferenced files that are still in their grace period.
	Fresh      int   `json:"fresh"`
	FreshBytes int64 `json:"fresh_bytes"`
	Grace      int64 `json:"grace_ms"`
	Needed     int64 `json:"needed_bytes"` // total size of the files that are still referenced
}

// DeletedJob is a job that a retention rule deletes.
type DeletedJob struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Ended int64  `json:"ended_ms"`
	Why   string `json:"why"`
}

// DeletedVersion is a model version that retention deletes.
type DeletedVersion struct {
	VersionRef
	Created int64  `json:"created_ms"`
	Why     string `json:"why"`
}
