package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
)

// describeMetrics returns the descriptions of all metrics, keyed by their names without the prefix "cohort_".
func describeMetrics() map[string]desc {
	all := map[string]desc{}
	add := func(kind prometheus.ValueType, name, help string, labels ...string) {
		all[name] = desc{prometheus.NewDesc("cohort_"+name, help, labels, nil), kind}
	}
	gauge := func(name, help string, labels ...string) { add(prometheus.GaugeValue, name, help, labels...) }
	counter := func(name, help string, labels ...string) { add(prometheus.CounterValue, name, help, labels...) }

	gauge("raft_leader", "1 if this coordinator is the Raft leader and can commit writes, otherwise 0.")
	gauge("raft_term", "Current Raft term of this coordinator.")
	gauge("raft_applied_index", "Index of the last applied Raft log entry.")
	gauge("raft_last_index", "Index of the last stored Raft log entry.")
	gauge("raft_snapshot_index", "Index of the last Raft log entry in the latest snapshot.")
	gauge("raft_voters", "Number of voting coordinators.")
	counter("state_commands_total", "Raft commands applied since the process started. For example, 'assign' commands assign tasks to workers, and 'task_result' commands record task results.", "command")

	version := []string{"model", "version"}
	gauge("deployment_traffic_percent", "Percentage of traffic that a deployed model version receives.", version...)
	gauge("deployment_replicas_wanted", "Desired number of replicas of a model version.", version...)
	gauge("deployment_replicas_ready", "Number of ready replicas of a model version.", version...)
	gauge("live_error_rate", "Fraction of a model version's requests that failed in the last 10 seconds.", version...)
	gauge("live_p99_seconds", "99th-percentile request latency of a model version in the last 10 seconds.", version...)
	gauge("live_calibration_error", "Absolute bias: the difference between the mean prediction and the fraction of correct answers, over a model version's last 1,000 answers.", version...)
	gauge("live_auc", "AUC of a model version over its last 1,000 answers.", version...)
	counter("attempt_log_attempts_total", "Number of attempts in the attempt log.")
	gauge("attempt_log_unsealed", "Number of attempts that have not yet been sealed into a segment.")
	gauge("attempt_log_sealed_bytes", "Total size of the attempt log's sealed segments.")

	gauge("workers", "Number of workers by status: ready, draining or down.", "status")
	gauge("worker_cores", "CPU cores of ready workers. The 'use' label is either 'used' (reserved by tasks) or 'free'.", "use")
	gauge("scheduler_tasks", "Tasks of active jobs, by state: 'placed' (assigned to a worker), 'waiting' (not yet assigned) or "+
		"'tried_again' (waiting for a retry). The 'pool' label is empty for tasks without a pool.", "state", "pool")
	gauge("jobs", "Number of jobs by status, without the jobs that run replicas.", "status")

	describeTraining(gauge, counter)
	gauge("tune_trials", "Number of trials of a hyperparameter search, by status.", "job_name", "job_id", "status")

	pipeline := []string{"job_name"}
	gauge("pipeline_last_success_timestamp_seconds", "Unix time at which the pipeline's last successful run finished.", pipeline...)
	gauge("pipeline_last_duration_seconds", "Duration of the pipeline's last successful run.", pipeline...)
	gauge("pipeline_last_failed", "1 if the pipeline's last finished run failed, otherwise 0. "+
		"After a failed regular run, the pipeline and data metrics ignore backfills and one-off runs.", pipeline...)
	gauge("schedule_next_timestamp_seconds", "Unix time of the next scheduled run.", "schedule")
	gauge("data_passed", "1 if the pipeline's last data validation passed, otherwise 0.", pipeline...)
	gauge("data_events", "Number of events in the last data validation.", pipeline...)
	gauge("data_quarantined_events", "Number of events that the last data validation quarantined.", pipeline...)
	gauge("data_rejected_rows", "Number of extracted rows that were not valid events, as of the last data validation.", pipeline...)

	gauge("model_version", "Number of the newest model version in a registry stage.", "model", "stage")
	gauge("model_auc", "Held-out AUC of the newest model version in a registry stage.", "model", "stage")
	gauge("evaluation_auc", "AUC in the evaluation of a model's newest version. The 'of' label is either 'candidate' or 'baseline'.", "model", "of")
	gauge("evaluation_gate_passed", "1 if the model's newest version passed the gate, otherwise 0.", "model", "gate")

	gauge("backup_last_success_timestamp_seconds", "Unix time of the last successful backup, scheduled or manual.")
	gauge("alerts", "Number of open incidents, by rule and status.", "rule", "status")
	gauge("alert_receiver_failing", "1 for each alert receiver whose last notification failed. The 'recipient' label is set if only one email address failed.", "receiver", "recipient", "error")
	return all
}

// describeTraining adds the training metrics.
func describeTraining(gauge, counter func(name, help string, labels ...string)) {
	job := []string{"job_name", "job_id", "stage"}
	gauge("training_epoch", "Number of epochs started.", job...)
	gauge("training_loss", "Training loss of the last completed epoch, or the running loss during the first epoch.", job...)
	gauge("training_valid_auc", "Validation AUC after the last completed epoch, or of the finished model.", job...)
	gauge("training_gradient_norm", "L2 norm of the gradient before clipping, at the end of the last epoch.", job...)
	gauge("training_answers_per_second", "Throughput of a running training stage, in answers per second.", job...)
	gauge("training_members", "Number of workers in the current training round.", job...)
	counter("training_rounds_total", "Number of training rounds. A new round starts whenever a worker joins or leaves.", job...)
	counter("training_losses_total", "Number of workers lost during training.", job...)
	counter("training_steps_twice_total", "Number of training steps that were recomputed because a worker was lost.", job...)
	gauge("training_longest_recovery_seconds", "Longest training interruption caused by the loss of a worker.", job...)
}
