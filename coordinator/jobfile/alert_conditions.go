package jobfile

// Conditions that a rule may watch. The manual's page "cohort docs alerts" is generated from these comments. The first
// paragraph says what a condition means, and the second says what to do.
const (
	// WhenJobFailed fires when a job has failed and no newer run with the same name has succeeded. A backfill or
	// a one-off run does not make up for a failed regular run. For a job without a
	// schedule, the alert lasts at most 24 hours. It does not fire if the data failed a gate, or if the model only
	// failed to improve on the production model. Deleting a schedule ends all alerts about its runs.
	//
	// Read `cohort job logs JOB`, fix the cause, and run `cohort job retry JOB`.
	WhenJobFailed = "job-failed"
	// WhenWaiting fires when a stage is ready to run, but no worker can take it.
	//
	// Check `cohort node list`. Start another worker, or request fewer resources in the job file.
	WhenWaiting = "stage-waiting"
	// WhenWorkerLost fires when a worker is down and did not shut down gracefully. Its tasks move to other workers.
	//
	// Check the worker's machine and log. Restart the worker, or run `cohort node remove WORKER`.
	WhenWorkerLost = "worker-lost"
	// WhenWorkerSuspended fires when a worker or one of its GPUs is suspended.
	//
	// Fix the cause that the alert names. See `cohort docs operations`.
	WhenWorkerSuspended = "worker-suspended"
	// WhenLinkBroken fires when a stage has found that two workers cannot connect to each other. No stage uses them together until
	// the link is repaired.
	//
	// Open the workers' `listen` ports to each other, and check their `advertise` addresses. See `cohort docs distributed-training`.
	WhenLinkBroken = "link-broken"
	// WhenNoWorkers fires when no worker is ready, so that nothing can run.
	//
	// Check `cohort node list`. Start a worker, or return one to service with `cohort node undrain WORKER`.
	WhenNoWorkers = "no-workers"
	// WhenLate fires when a scheduled run has not finished by its `finish_by` deadline.
	//
	// Check `cohort job status JOB`. Wait for the run, or stop it with `cohort job stop JOB`.
	WhenLate = "schedule-late"
	// WhenSkipped fires when a schedule has skipped or missed two runs in a row, or has stopped them because of `overlap: stop`.
	// It also fires while a rollout that has held back two runs' versions is in progress, or while a rollback blocks the schedule's settings.
	// It does not fire for a paused schedule, or for runs that skip their training because they have too few new answers.
	//
	// Read the reasons in `cohort schedule show NAME`, fix the cause, and run `cohort schedule trigger NAME`.
	WhenSkipped = "schedule-skipped"
	// WhenDataGate fires when a pipeline's data fails a validation check other than a drift check. It ends when a newer
	// regular run passes validation.
	//
	// Read `cohort job report JOB`. Fix the data source, or change the thresholds in the job's `validate` section.
	WhenDataGate = "data-gate"
	// WhenDrift fires when validation detects data drift, which suggests a broken export. It ends when a newer regular run
	// of the pipeline passes validation.
	// It also fires for a week after a day on which a deployed model has predicted the recorded attempts badly. See
	// `cohort docs monitoring`.
	//
	// Read `cohort job report JOB` or `cohort model live MODEL`. Fix the data source, or run `cohort job retry JOB --accept-drift`.
	WhenDrift = "drift"
	// WhenRolledBack fires when a deployment was rolled back because its live metrics exceeded their thresholds. The
	// previous version is serving again.
	//
	// No immediate action is needed. Find the cause with `cohort deploy status MODEL` before you deploy the next version.
	WhenRolledBack = "model-rolled-back"
	// WhenWrongKey fires when questions probably have a wrong answer key, in a model that is serving. It counts only each
	// student's first answer to a question.
	//
	// Check each question, then run `cohort model resolve NAME ITEM` with `--wrong-key` or `--sound`. See `cohort docs items`.
	WhenWrongKey = "wrong-key"
	// WhenDegraded fires when a model has too few replicas. It also fires when the model has exceeded `deploy.p99_ms` for most of the
	// last five minutes, with at least 1,000 requests in that time.
	//
	// Check `cohort deploy status MODEL` and `cohort node list`. Start the missing workers, add replicas, or roll back.
	WhenDegraded = "deployment-degraded"
	// WhenLeaderFlaps fires when the Raft leader has changed three times in ten minutes. Each change delays writes by
	// about a second.
	//
	// Check the coordinators' logs, disks and network. On overloaded machines, raise `raft_multiplier` in each
	// coordinator's configuration file.
	WhenLeaderFlaps = "leader-changes"
	// WhenBackupLate fires when a backup is overdue, or when the newest backup is incomplete. The rule's `for` delay does
	// not apply to an incomplete backup.
	//
	// Look for the failed backup in the leader's log, and run `cohort operator verify`. Fix the destination or repair the
	// blobs, and then run `cohort operator snapshot save WHERE`. See `cohort docs backup`.
	WhenBackupLate = "backup-late"
	// WhenBlobLost fires when a blob (a stored file) that the cluster needs is missing or corrupt on all coordinators.
	//
	// Run `cohort operator verify`, and repair the blob from a backup. See `cohort docs backup`.
	WhenBlobLost = "blob-lost"
	// WhenCoordinatorLost fires when a coordinator is down, or when a voter stores none of the leader's log entries. If a
	// cluster of three loses a second coordinator, it loses quorum and accepts no writes.
	//
	// Run `cohort doctor`, and check the coordinator's machine and log. Restart the coordinator or replace it. See
	// `cohort docs operations`.
	WhenCoordinatorLost = "coordinator-lost"
	// WhenTwoVoters fires when exactly two coordinators vote, because losing either stops all writes. The rule's `for` delay
	// restarts whenever a joining coordinator makes progress.
	//
	// Add a third coordinator, or read the log of the coordinator that is joining. See `cohort docs high-availability`.
	WhenTwoVoters = "two-voters"
	// WhenQuorumLost fires when a coordinator has had no leader, or the leader has been unable to commit, for at least 30 seconds.
	// That coordinator notifies the receivers itself, so the alert is not listed and cannot be acknowledged. If no rule watches this
	// condition, the rules of `coordinator-lost` apply.
	//
	// Run `cohort doctor`. Start the other coordinators, or repair their disks or network. See `cohort docs high-availability`.
	WhenQuorumLost = "quorum-lost"
	// WhenDiskFull fires when the disk of a node's `data_dir` has less than 1 GiB or 5 % of free space.
	//
	// Run `cohort doctor`. Free some space, or give the node a larger disk.
	WhenDiskFull = "disk-full"
	// WhenCertificateEnds fires when the TLS certificate that a coordinator presents to clients expires within two weeks.
	//
	// Check `cohort doctor` and the coordinator's log. Replace the files that `tls.cert` and `tls.key` name. All other
	// certificates are renewed automatically.
	WhenCertificateEnds = "certificate-ends"
	// WhenServicePanic fires when a background service of a coordinator has panicked within the last 15 minutes. The
	// service is retried with backoff.
	//
	// Find the stack trace in the coordinator's log, and report the bug.
	WhenServicePanic = "service-panic"
	// WhenOverloaded fires when a coordinator has rejected requests with status 429 because of overload within the last
	// five minutes.
	//
	// The metric `cohort_http_requests_shed_total` shows which class of requests is affected. Reduce the load, add
	// replicas, or give the coordinators more CPUs. See `cohort docs serving`.
	WhenOverloaded = "overloaded"
	// WhenDiskFault fires when a coordinator's writes stall or fail.
	//
	// Check the machine's kernel log, and repair or replace the disk.
	WhenDiskFault = "disk-fault"
	// WhenFileCorrupt fires when a full file of a coordinator's audit trail is unreadable, or when a leader has found its
	// Raft snapshot corrupt within the last 15 minutes. The leader takes a new snapshot. The audit file is neither archived
	// nor deleted, but the other files are.
	//
	// Check the coordinator's log and disk. For an audit file, run `cohort audit verify`, and then restore the file or move
	// it out of `audit/`.
	WhenFileCorrupt = "file-corrupt"
	// WhenClockSkew fires when a coordinator's clock differs from the others by more than ten seconds.
	//
	// Correct the clock. See `cohort docs high-availability`.
	WhenClockSkew = "clock-skew"
	// WhenStateMismatch fires when the hourly hash of a coordinator's replicated state differs from the others.
	//
	// Restart that coordinator with an empty `data_dir`. Keep the old directory, and report the bug.
	WhenStateMismatch = "state-mismatch"
	// WhenErasureOverdue fires when a student's erasure has no certificate, or a coordinator has not removed the data from
	// its disk. The rule's `for` delay starts at the erasure request. The alert stays open until the erasure is complete. A
	// coordinator that has just started has ten minutes to clean its disk. With `erasure.deadline`, the delay applies only to the
	// student's data, and the models and the certificate are overdue at the deadline.
	//
	// Run `cohort student forgotten`, which lists the jobs, models and disks that block the erasure. See `cohort docs erasure`.
	WhenErasureOverdue = "erasure-overdue"
	// WhenTokenExpiring fires two weeks before an API token expires, or in the last quarter of a shorter lifetime. It lasts until
	// the token is revoked, or, without the `app` role, for a week after the expiry.
	// It ignores logins, join tokens, and tokens that are valid for
	// at most a week and lack the `app` role.
	//
	// Create a new token with `cohort token create`, give it to the application, and run `cohort token revoke ID`.
	WhenTokenExpiring = "token-expiring"
	// WhenMaskKey fires when a coordinator lacks the mask key of a deployed model's current dataset. Students' exported
	// answers are then missing or outdated. Coordinators always know the public key.
	//
	// Use the same `mask.key` in all job files and coordinator configurations. Run each changed job, and restart each changed
	// coordinator. See `cohort docs operations`.
	WhenMaskKey = "mask-key"
	// WhenHistoriesStale fires when newer answers have not reached the students' histories of a deployed model for two regular
	// runs, and no other alert says why.
	//
	// Read the row `newer data` of `cohort model show MODEL`. After renaming a pipeline, delete the old schedule. See
	// `cohort docs students`.
	WhenHistoriesStale = "histories-stale"
)

// Events for which a rule may ask. An event sends one notice, and opens no incident.
const (
	WhenRunFinished = "run-finished"   // a scheduled or triggered run has ended
	WhenPromoted    = "model-promoted" // a version was promoted to production
)

// AlertConditions lists all conditions.
func AlertConditions() []string {
	return []string{
		WhenJobFailed, WhenWaiting, WhenWorkerLost, WhenNoWorkers, WhenLate, WhenDataGate, WhenDrift, WhenRolledBack, WhenDegraded,
		WhenLeaderFlaps, WhenBackupLate, WhenBlobLost, WhenCoordinatorLost, WhenQuorumLost, WhenDiskFull, WhenCertificateEnds, WhenServicePanic,
		WhenOverloaded, WhenDiskFault, WhenClockSkew, WhenStateMismatch, WhenWrongKey, WhenFileCorrupt, WhenWorkerSuspended,
		WhenErasureOverdue, WhenSkipped, WhenTokenExpiring, WhenMaskKey, WhenHistoriesStale, WhenLinkBroken, WhenTwoVoters,
	}
}

// AlertLabels lists the labels by which a rule may group incidents. "job" is the name of a job, and "run" is its id.
func AlertLabels() []string {
	return []string{"job", "run", "stage", "schedule", "worker", "model", "coordinator"}
}

// DefaultAlertRules returns the rules that are active when none are configured: one for each condition.
func DefaultAlertRules() []AlertRule {
	return []AlertRule{
		{Name: WhenJobFailed, When: WhenJobFailed},
		{Name: WhenDataGate, When: WhenDataGate, Group: []string{"job"}},
		{Name: WhenDrift, When: WhenDrift, Group: []string{"job"}},
		{Name: WhenWaiting, When: WhenWaiting, For: "15m"},
		{Name: WhenWorkerLost, When: WhenWorkerLost, For: "1m"},
		{Name: WhenWorkerSuspended, When: WhenWorkerSuspended, Again: "24h"},
		{Name: WhenLinkBroken, When: WhenLinkBroken, For: "30s", Again: "24h"},
		{Name: WhenNoWorkers, When: WhenNoWorkers, For: "1m", Again: "4h"},
		{Name: WhenLate, When: WhenLate, Group: []string{"schedule"}},
		{Name: WhenSkipped, When: WhenSkipped, Group: []string{"schedule"}, Again: "24h"},
		{Name: WhenRolledBack, When: WhenRolledBack, Group: []string{"model"}},
		{Name: WhenWrongKey, When: WhenWrongKey, Group: []string{"model"}},
		{Name: WhenDegraded, When: WhenDegraded, For: "2m", Group: []string{"model"}, Again: "4h"},
		{Name: WhenLeaderFlaps, When: WhenLeaderFlaps},
		{Name: WhenBackupLate, When: WhenBackupLate, For: "2h", Again: "24h"},
		{Name: WhenBlobLost, When: WhenBlobLost, Again: "4h"},
		{Name: WhenCoordinatorLost, When: WhenCoordinatorLost, For: "1m", Again: "4h"},
		{Name: WhenTwoVoters, When: WhenTwoVoters, For: "1h", Again: "24h"},
		{Name: WhenQuorumLost, When: WhenQuorumLost, For: "30s", Again: "4h"},
		{Name: WhenDiskFull, When: WhenDiskFull, For: "1m", Again: "4h"},
		{Name: WhenCertificateEnds, When: WhenCertificateEnds, Again: "24h"},
		{Name: WhenServicePanic, When: WhenServicePanic, Again: "24h"},
		{Name: WhenOverloaded, When: WhenOverloaded, Again: "4h"},
		{Name: WhenDiskFault, When: WhenDiskFault, For: "1m", Again: "4h"},
		{Name: WhenFileCorrupt, When: WhenFileCorrupt, Again: "24h"},
		{Name: WhenClockSkew, When: WhenClockSkew, For: "1m", Again: "24h"},
		{Name: WhenStateMismatch, When: WhenStateMismatch, For: "2m", Again: "4h"},
		{Name: WhenErasureOverdue, When: WhenErasureOverdue, For: "24h", Again: "24h"},
		{Name: WhenTokenExpiring, When: WhenTokenExpiring, Again: "24h"},
		{Name: WhenMaskKey, When: WhenMaskKey, Again: "24h"},
		{Name: WhenHistoriesStale, When: WhenHistoriesStale, Group: []string{"model"}, Again: "24h"},
	}
}
