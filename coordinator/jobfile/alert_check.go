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

// AlertsSpec is the section "alerts" of a coordinator's configuration file.
type AlertsSpec struct {
	Rules     []AlertRule     `yaml:"rules"`
	Receivers []AlertReceiver `yaml:"receivers"`
}

// Conditions that a rule may watch.
const (
	WhenJobFailed   = "job-failed"
	WhenWaiting     = "stage-waiting"
	WhenWorkerLost  = "worker-lost"
	WhenNoWorkers   = "no-workers"
	WhenLate        = "schedule-late"
	WhenDataGate    = "data-gate"
	WhenDrift       = "drift"
	WhenRolledBack  = "model-rolled-back"
	WhenDegraded    = "deployment-degraded"
	WhenLeaderFlaps = "leader-changes"
	WhenBackupLate  = "backup-late"
	WhenBlobLost    = "blob-lost"

	WhenCoordinatorLost = "coordinator-lost"
	WhenDiskFull        = "disk-full"
	WhenCertificateEnds = "certificate-ends"
	WhenServicePanic    = "service-panic"
)

// AlertConditions lists all conditions.
func AlertConditions() []string {
	return []string{
		WhenJobFailed, WhenWaiting, WhenWorkerLost, WhenNoWorkers, WhenLate, WhenDataGate, WhenDrift, WhenRolledBack, WhenDegraded,
		WhenLeaderFlaps, WhenBackupLate, WhenBlobLost, WhenCoordinatorLost, WhenDiskFull, WhenCertificateEnds, WhenServicePanic,
	}
}

// AlertLabels lists the labels by which a rule may group incidents. "job" is the name of a job,
// "run" its id.
func AlertLabels() []string {
	return []string{"job", "run", "stage", "schedule", "worker", "model", "coordinator"}
}

// DefaultAlertRules returns the rules that are active when none are configured: one for each
// condition. Only conditions that mean an outage have reminders.
func DefaultAlertRules() []AlertRule {
	return []AlertRule{
		{Name: WhenJobFailed, When: WhenJobFailed},
		{Name: WhenDataGate, When: WhenDataGate, Group: []string{"job"}},
		{Name: WhenDrift, When: WhenDrift, Group: []string{"job"}},
		{Name: WhenWaiting, When: WhenWaiting, For: "15m"},
		{Name: WhenWorkerLost, When: WhenWorkerLost, For: "1m"},
		{Name: WhenNoWorkers, When: WhenNoWorkers, For: "1m", Again: "4h"},
		{Name: WhenLate, When: WhenLate, Group: []string{"schedule"}},
		{Name: WhenRolledBack, When: WhenRolledBack, Group: []string{"model"}},
		{Name: WhenDegraded, When: WhenDegraded, For: "2m", Group: []string{"model"}, Again: "4h"},
		{Name: WhenLeaderFlaps, When: WhenLeaderFlaps},
		{Name: WhenBackupLate, When: WhenBackupLate, For: "2h", Again: "24h"},
		{Name: WhenBlobLost, When: WhenBlobLost, Again: "4h"},
		{Name: WhenCoordinatorLost, When: WhenCoordinatorLost, For: "1m", Again: "4h"},
		{Name: WhenDiskFull, When: WhenDiskFull, For: "1m", Again: "4h"},
		{Name: WhenCertificateEnds, When: WhenCertificateEnds, Again: "24h"},
		{Name: WhenServicePanic, When: WhenServicePanic, Again: "24h"},
	}
}

// Filled returns the section with the default rules if it has no rules.
func (s AlertsSpec) Filled() AlertsSpec {
	if len(s.Rules) == 0 {
		s.Rules = DefaultAlertRules()
	}
	return s
}

// Noter adds a fault of the key at a path such as "alerts.rules[0].when".
type Noter func(path, format string, args ...any)

// ParseChecked decodes like ParseStrict and then calls check, which may add faults. All faults
// are returned together, with their lines.
func ParseChecked(file string, text []byte, into any, check func(Noter)) error {
	d := newDecoder(file, nil)
	if root := d.parseDocument(text); root != nil {
		d.decode(root, into)
		check(d.at)
	}
	if len(d.faults) > 0 {
		return &SpecError{Faults: d.sortedFaults()}
	}
	return nil
}

// ParseAlerts parses a file that holds only the section alerts.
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

// Check adds all faults of the section, whose key is path.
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

// checkEntryName checks the name of an entry, and that no other has it.
func checkEntryName(at, name string, seen map[string]bool, note Noter) {
	switch {
	case name == "":
		note(at, "has no name")
	case strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r == 0x7f }):
		note(at+".name", "%q has blanks", name)
	case seen[name]:
		note(at+".name", "%q is taken by another", name)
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
			note(fmt.Sprintf("%s.to[%d]", at, k), "%q is no receiver", to)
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

// checkDuration checks a text that may be empty.
func checkDuration(at, text string, note Noter) {
	if text == "" {
		return
	}
	if d, err := time.ParseDuration(text); err != nil || d <= 0 {
		note(at, "%q is no duration above zero, such as 2m", text)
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
			note(at+"."+key, "does not go with kind %s", r.Kind)
		}
	}
}

// ForMS returns For in milliseconds, 0 if it is not set.
func (r AlertRule) ForMS() int64 { return parseMilliseconds(r.For) }

// AgainMS returns Again in milliseconds, 0 if it is not set.
func (r AlertRule) AgainMS() int64 { return parseMilliseconds(r.Again) }

// checkURL never repeats the URL in a fault: whoever knows a Slack webhook's URL can write to
// its channel.
func (r AlertReceiver) checkURL(at string, note Noter) {
	switch u, err := url.Parse(r.URL); {
	case r.URL == "":
		note(at, "has no url")
	case secret.IsReference(r.URL):
	case r.Kind == "slack":
		note(at+".url", "is a secret: name it by reference, "+secret.Forms)
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		note(at+".url", "is no http or https URL, nor a reference "+secret.Forms)
	case u.User != nil:
		note(at+".url", "holds a password: name the URL by reference, "+secret.Forms)
	}
}

func (r AlertReceiver) checkEmail(at string, note Noter) {
	if host, port, err := net.SplitHostPort(r.Server); err != nil || host == "" || port == "" {
		note(at+".server", "%q is not HOST:PORT", r.Server)
	}
	if _, err := mail.ParseAddress(r.From); err != nil {
		note(at+".from", "%q is no mail address", r.From)
	}
	if len(r.To) == 0 {
		note(at, "has no to: who gets the mail?")
	}
	for k, to := range r.To {
		if _, err := mail.ParseAddress(to); err != nil {
			note(fmt.Sprintf("%s.to[%d]", at, k), "%q is no mail address", to)
		}
	}
	if (r.User == "") != (r.Secret == "") {
		note(at, "has one of user and password; give both or none")
	}
	if r.Secret != "" && !secret.IsReference(r.Secret) {
		note(at+".password", "is a secret: name it by reference, "+secret.Forms)
	}
	if r.NoTLS && r.Secret != "" {
		note(at+".insecure", "would send the password in the clear")
	}
}

// AlertRule says when an incident is opened and who is notified.
type AlertRule struct {
	Name string `yaml:"name" json:"name"`
	// When is one of AlertConditions. A model that is refused only because it is no improvement does not count as a
	// failed job.
	When  string   `yaml:"when" json:"when"`
	For   string   `yaml:"for" json:"for,omitempty"`     // how long the condition must last, such as 2m; empty: no time
	Group []string `yaml:"group" json:"group,omitempty"` // one incident for each value of these labels: job, model, worker
	To    []string `yaml:"to" json:"to,omitempty"`       // names of receivers; empty: all
	// Interval of reminders until it has ended or is acknowledged, such as 4h; empty: none.
	Again string `yaml:"again" json:"again,omitempty"`
}

// AlertReceiver is where notifications of incidents are sent. Secrets are references: see
// secret.Forms.
type AlertReceiver struct {
	Name    string   `yaml:"name" json:"name"`
	Kind    string   `yaml:"kind" json:"kind"` // webhook | slack | email
	URL     string   `yaml:"url" json:"url,omitempty"`
	Server  string   `yaml:"server" json:"server,omitempty"` // mail server, HOST:PORT
	From    string   `yaml:"from" json:"from,omitempty"`
	To      []string `yaml:"to" json:"to,omitempty"`
	User    string   `yaml:"user" json:"user,omitempty"`
	Secret  string   `yaml:"password" json:"password,omitempty"`
	NoTLS   bool     `yaml:"insecure" json:"insecure,omitempty"`
	Timeout string   `yaml:"timeout" json:"timeout,omitempty"`
}
