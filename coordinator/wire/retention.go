package wire

import "time"

// Retention says what the leader deletes by itself.
type Retention struct {
	Jobs   time.Duration // after this time an ended job is deleted; 0: never
	Newest int           // of the ended jobs of a name, so many stay at most; 0: any number
	// Grace is for how long nothing is deleted after it has ended, and no file removed after
	// somebody has last uploaded it or looked for it.
	Grace time.Duration
}

// LeastGrace is the shortest time of grace with which a cluster removes files by itself: a file must not go
// between its upload and the command that names it.
const LeastGrace = time.Hour

// DefaultRetention returns the rules of a cluster whose coordinators' files say nothing of them.
func DefaultRetention() Retention {
	return Retention{Jobs: 365 * 24 * time.Hour, Newest: 1000, Grace: 24 * time.Hour}
}

// DeleteJobs deletes ended jobs and data sets, and every record that was kept for them alone: stages,
// cached results, evaluations, feature sets and data sets that no other job has. Files that nothing
// names any more are then removed by each coordinator.
type DeleteJobs struct {
	Jobs     []string `json:"jobs,omitempty"`
	Datasets []string `json:"datasets,omitempty"`
	// ByRule leaves out what is needed, or gone. Without it the command is refused then.
	ByRule bool   `json:"by_rule,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// MostDeleted is the most jobs of one DeleteJobs command.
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
	// Files and Bytes count the leader's files that are unreferenced once the jobs are deleted. The other coordinators
	// have about as many.
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
	// Fresh and FreshBytes count unreferenced files that are still in their grace period.
	Fresh      int   `json:"fresh"`
	FreshBytes int64 `json:"fresh_bytes"`
	Grace      int64 `json:"grace_ms"`
	Needed     int64 `json:"needed_bytes"` // total size of the files that remain
}

// DeletedJob is a job that a retention rule deletes.
type DeletedJob struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Ended int64  `json:"ended_ms"`
	Why   string `json:"why"`
}
