package jobfile

import (
	"fmt"
	"net"
	"net/mail"
	"net/url"
	"slices"
	"strings"
	"time"

	"cohort/dataplane/storage/secret"
)

// AlertsSpec configures alert rules and notifications by webhook, Slack or email. See `cohort docs alerts` for the
// conditions.
type AlertsSpec struct {
	// Rules lists the alert rules. They replace all default rules.
	Rules []AlertRule `yaml:"rules"`
	// Receivers lists the destinations of notifications. Receivers do not affect which rules are active.
	Receivers []AlertReceiver `yaml:"receivers"`
}

// Conditions that a rule may watch. The manual's page "cohort docs alerts" is generated from these comments. The first
// paragraph says what a condition means, and the second says what to do.
const (
	// WhenJobFailed fires when a job has failed and no newer run with the same name has succeeded. A backfill or
	// an experiment does not make up for a failed regular run. For a job without a
	// schedule, the alert lasts at most 24 hours. It does not fire if the data failed validation, or if the model only
	// failed to improve on the production model.
	//
	// Read `cohort job logs JOB`, fix the cause, and run `cohort job retry JOB`.
	WhenJobFailed = "job-failed"
	// WhenWaiting fires when a stage is ready to run, but no worker can take it.
	//
	// Check `cohort node list`. Start another worker, or request fewer resources in the job file.
	WhenWaiting = "stage-waiting"
	// WhenWorkerLost fires when a worker is down and did not shut down gracefully. Its tasks move to other workers.
	//
	// Check the worker's machine and log. Restart the worker, or run `cohort node drain WORKER`.
	WhenWorkerLost = "worker-lost"
	// WhenWorkerSuspended fires when a worker or one of its GPUs is suspended.
	//
	// Fix the cause that the alert names. See `cohort docs operations`.
	WhenWorkerSuspended = "worker-suspended"
	// WhenNoWorkers fires when no worker is ready, so that nothing can run.
	//
	// Check `cohort node list`. Start a worker, or return one to service with `cohort node undrain WORKER`.
	WhenNoWorkers = "no-workers"
	// WhenLate fires when a scheduled run has not finished by its `finish_by` deadline.
	//
	// Check `cohort job status JOB`. Wait for the run, or stop it with `cohort job stop JOB`.
	WhenLate = "schedule-late"
	// WhenSkipped fires when a schedule has skipped or missed two runs in a row, or has stopped them because of `overlap: stop`.
	// It does not fire for a paused schedule, or for runs that skip their training because they have too few new answers.
	//
	// Read the reasons in `cohort schedule show NAME`, fix the cause, and run `cohort schedule trigger NAME`.
	WhenSkipped = "schedule-skipped"
	// WhenDataGate fires when a pipeline's data fails a validation check other than a drift check.
	//
	// Read `cohort job report JOB`. Fix the data source, or change the thresholds in the job's `validate` section.
	WhenDataGate = "data-gate"
	// WhenDrift fires when validation detects data drift, which suggests a broken export.
	// It also fires when a new version exceeds `deploy.calibration`, ranks answers no better than chance, and is not rolled back.
	//
	// Read `cohort job report JOB` or `cohort model live MODEL`. Fix the data source, or run `cohort job retry JOB --accept-drift`.
	WhenDrift = "drift"
	// WhenRolledBack fires when a deployment was rolled back because its live metrics exceeded their thresholds. The
	// previous version is serving again.
	//
	// No immediate action is needed. Find the cause with `cohort deploy status MODEL` before you deploy the next version.
	WhenRolledBack = "model-rolled-back"
	// WhenWrongKey fires when questions probably have a wrong answer key, in a model that is serving.
	//
	// Check each question, then run `cohort model resolve NAME ITEM` with `--wrong-key` or `--sound`. See `cohort docs items`.
	WhenWrongKey = "wrong-key"
	// WhenDegraded fires when a model has too few replicas.
	//
	// Check `cohort deploy status MODEL` and `cohort node list`, and start the missing workers.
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
	// WhenCoordinatorLost fires when a coordinator is down. If a cluster of three loses a second coordinator, it loses
	// quorum and accepts no writes.
	//
	// Check the coordinator's machine and log. Restart the coordinator or replace it. See `cohort docs operations`.
	WhenCoordinatorLost = "coordinator-lost"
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
	// coordinator that has just started has ten minutes to clean its disk.
	//
	// Run `cohort student forgotten`, which lists the jobs, models and disks that block the erasure. See `cohort docs erasure`.
	WhenErasureOverdue = "erasure-overdue"
)

// AlertConditions lists all conditions.
func AlertConditions() []string {
	return []string{
		WhenJobFailed, WhenWaiting, WhenWorkerLost, WhenNoWorkers, WhenLate, WhenDataGate, WhenDrift, WhenRolledBack, WhenDegraded,
		WhenLeaderFlaps, WhenBackupLate, WhenBlobLost, WhenCoordinatorLost, WhenDiskFull, WhenCertificateEnds, WhenServicePanic,
		WhenOverloaded, WhenDiskFault, WhenClockSkew, WhenStateMismatch, WhenWrongKey, WhenFileCorrupt, WhenWorkerSuspended,
		WhenErasureOverdue, WhenSkipped,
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
		{Name: WhenDiskFull, When: WhenDiskFull, For: "1m", Again: "4h"},
		{Name: WhenCertificateEnds, When: WhenCertificateEnds, Again: "24h"},
		{Name: WhenServicePanic, When: WhenServicePanic, Again: "24h"},
		{Name: WhenOverloaded, When: WhenOverloaded, Again: "4h"},
		{Name: WhenDiskFault, When: WhenDiskFault, For: "1m", Again: "4h"},
		{Name: WhenFileCorrupt, When: WhenFileCorrupt, Again: "24h"},
		{Name: WhenClockSkew, When: WhenClockSkew, For: "1m", Again: "24h"},
		{Name: WhenStateMismatch, When: WhenStateMismatch, For: "2m", Again: "4h"},
		{Name: WhenErasureOverdue, When: WhenErasureOverdue, For: "24h", Again: "24h"},
	}
}

// Filled returns a copy of s in which an empty Rules is replaced by DefaultAlertRules.
func (s AlertsSpec) Filled() AlertsSpec {
	if len(s.Rules) == 0 {
		s.Rules = DefaultAlertRules()
	}
	return s
}

// Noter reports an error in the key at a path such as "alerts.rules[0].when".
type Noter func(path, format string, args ...any)

// ParseChecked decodes like ParseStrict and then calls check, which may report further errors. All errors are returned
// together, with their line numbers.
func ParseChecked(file string, text []byte, into any, check func(Noter)) error {
	d := newDecoder(file, nil)
	if root := d.parseDocument(text); root != nil {
		d.decode(root, into)
		check(d.errorAt)
	}
	if len(d.faults) > 0 {
		return &SpecError{Faults: d.sortedErrors()}
	}
	return nil
}

// ParseAlerts parses a file that contains only an alerts section.
func ParseAlerts(file string, text []byte) (AlertsSpec, error) {
	var f struct {
		Alerts AlertsSpec `yaml:"alerts"`
	}
	err := ParseChecked(file, text, &f, func(note Noter) {
		f.Alerts.Check("alerts", note)
		if len(f.Alerts.Rules) == 0 && len(f.Alerts.Receivers) == 0 {
			note("alerts", "has no receivers and no rules")
		}
	})
	return f.Alerts, err
}

// Check reports all errors in the section. path is the section's key.
func (s AlertsSpec) Check(path string, note Noter) {
	names := map[string]bool{}
	for k, r := range s.Receivers {
		at := fmt.Sprintf("%s.receivers[%d]", path, k)
		checkEntryName(at, r.Name, names, note)
		r.check(at, note)
	}
	receivers := names
	names = map[string]bool{}
	for k, r := range s.Rules {
		at := fmt.Sprintf("%s.rules[%d]", path, k)
		checkEntryName(at, r.Name, names, note)
		r.check(at, receivers, note)
	}
}

// checkEntryName checks that the name of a rule or receiver is valid and unique.
func checkEntryName(at, name string, seen map[string]bool, note Noter) {
	switch {
	case name == "":
		note(at, "has no name")
	case strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r == 0x7f }):
		note(at+".name", "%q must not contain spaces or control characters", name)
	case seen[name]:
		note(at+".name", "%q is already in use", name)
	}
	seen[name] = true
}

func (r AlertRule) check(at string, receivers map[string]bool, note Noter) {
	oneOf(at+".when", r.When, AlertConditions(), note)
	checkDuration(at+".for", r.For, note)
	checkDuration(at+".again", r.Again, note)
	for k, g := range r.Group {
		oneOf(fmt.Sprintf("%s.group[%d]", at, k), g, AlertLabels(), note)
	}
	for k, to := range r.To {
		if !receivers[to] {
			note(fmt.Sprintf("%s.to[%d]", at, k), "%q is not a defined receiver", to)
		}
	}
}

func oneOf(at, got string, known []string, note Noter) {
	if slices.Contains(known, got) {
		return
	}
	hint := "known: " + strings.Join(known, ", ")
	if near := Nearest(got, known); near != "" {
		hint = fmt.Sprintf("did you mean %q?", near)
	}
	note(at, "%q is unknown; %s", got, hint)
}

// checkDuration checks that text is empty or a positive duration.
func checkDuration(at, text string, note Noter) {
	if text == "" {
		return
	}
	if d, err := time.ParseDuration(text); err != nil || d <= 0 {
		note(at, "%q is not a positive duration such as 2m", text)
	}
}

func (r AlertReceiver) check(at string, note Noter) {
	oneOf(at+".kind", r.Kind, []string{"webhook", "slack", "email"}, note)
	checkDuration(at+".timeout", r.Timeout, note)
	unwanted := map[string]string{"server": r.Server, "from": r.From, "to": strings.Join(r.To, ","), "user": r.User, "password": r.Secret}
	if r.Kind == "email" {
		unwanted = map[string]string{"url": r.URL}
		r.checkEmail(at, note)
	} else {
		r.checkURL(at, note)
	}
	for _, key := range []string{"url", "server", "from", "to", "user", "password"} {
		if unwanted[key] != "" {
			note(at+"."+key, "does not apply to kind %s", r.Kind)
		}
	}
}

// ForMS returns For in milliseconds, 0 if it is not set.
func (r AlertRule) ForMS() int64 { return parseMilliseconds(r.For) }

// AgainMS returns Again in milliseconds, 0 if it is not set.
func (r AlertRule) AgainMS() int64 { return parseMilliseconds(r.Again) }

// checkURL checks the receiver's URL. Its errors never contain the URL, because anyone who knows a Slack webhook's URL
// can post to the channel.
func (r AlertReceiver) checkURL(at string, note Noter) {
	switch u, err := url.Parse(r.URL); {
	case r.URL == "":
		note(at, "has no url")
	case secret.IsReference(r.URL):
	case r.Kind == "slack":
		note(at+".url", "is a secret: use a reference ("+secret.Forms+")")
	case err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https"):
		note(at+".url", "is neither an http or https URL nor a reference ("+secret.Forms+")")
	case u.User != nil:
		note(at+".url", "contains a password: use a reference to the URL instead ("+secret.Forms+")")
	}
}

func (r AlertReceiver) checkEmail(at string, note Noter) {
	if host, port, err := net.SplitHostPort(r.Server); err != nil || host == "" || port == "" {
		note(at+".server", "%q is not HOST:PORT", r.Server)
	}
	if _, err := mail.ParseAddress(r.From); err != nil {
		note(at+".from", "%q is not an email address", r.From)
	}
	if len(r.To) == 0 {
		note(at, `has no recipients: list their email addresses in the key "to"`)
	}
	for k, to := range r.To {
		if _, err := mail.ParseAddress(to); err != nil {
			note(fmt.Sprintf("%s.to[%d]", at, k), "%q is not an email address", to)
		}
	}
	if (r.User == "") != (r.Secret == "") {
		note(at, "has only one of user and password; set both or neither")
	}
	if r.Secret != "" && !secret.IsReference(r.Secret) {
		note(at+".password", "is a secret: use a reference ("+secret.Forms+")")
	}
	if r.NoTLS && r.Secret != "" {
		note(at+".insecure", "would send the password unencrypted")
	}
}

// AlertRule specifies when an incident is opened and who is notified.
type AlertRule struct {
	// Name is the unique name of the rule.
	Name string `yaml:"name" json:"name"`
	// When is the condition that the rule watches, such as `job-failed`.
	//
	// It is one of AlertConditions.
	When string `yaml:"when" json:"when"`
	// For is how long the condition must last before the alert fires, such as `2m`. Without it, the alert fires
	// immediately.
	For string `yaml:"for" json:"for,omitempty"`
	// Group lists the labels by which problems are grouped. Each combination of their values gets its own
	// incident. The labels are
	// `job` (the job's name), `run` (its ID), `stage`, `schedule`, `worker`, `model` and `coordinator`.
	Group []string `yaml:"group" json:"group,omitempty"`
	// To lists the names of the receivers to notify. Default: all.
	To []string `yaml:"to" json:"to,omitempty"`
	// Again is the interval between reminders, such as `4h`. Reminders stop when the incident is resolved or acknowledged.
	// Without it, no reminders are sent.
	Again string `yaml:"again" json:"again,omitempty"`
}

// AlertReceiver is a destination for notifications of incidents. Secrets are references: see secret.Forms.
type AlertReceiver struct {
	// Name is the unique name of the receiver.
	Name string `yaml:"name" json:"name"`
	// Kind is the kind of receiver: `webhook`, `slack` or `email`.
	Kind string `yaml:"kind" json:"kind"`
	// URL is the URL of a `webhook` or `slack` receiver. A Slack URL, or a URL that contains a password, must be a secret
	// reference.
	URL string `yaml:"url" json:"url,omitempty"`
	// Server is the `HOST:PORT` of the SMTP server of an `email` receiver.
	Server string `yaml:"server" json:"server,omitempty"`
	// From is the sender's email address.
	From string `yaml:"from" json:"from,omitempty"`
	// To lists the recipients' email addresses.
	To []string `yaml:"to" json:"to,omitempty"`
	// User is the SMTP user name.
	User string `yaml:"user" json:"user,omitempty"`
	// Secret is a secret reference to the SMTP password.
	Secret string `yaml:"password" json:"password,omitempty"`
	// NoTLS sends email without TLS. It cannot be combined with a password.
	NoTLS bool `yaml:"insecure" json:"insecure,omitempty"`
	// Timeout is the time limit for each try to send a notification. Default: `10s`.
	Timeout string `yaml:"timeout" json:"timeout,omitempty"`
}
