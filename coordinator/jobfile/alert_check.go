package jobfile

import (
	"fmt"
	"net"
	"net/mail"
	"net/url"
	"slices"
	"strings"

	"cohort/dataplane/storage/secret"
	"cohort/dataplane/support/duration"
)

// AlertsSpec configures alert rules and notifications by webhook, Slack or email. See `cohort docs alerts` for the
// conditions.
type AlertsSpec struct {
	// Rules lists the alert rules. Each replaces the default rule of its condition.
	Rules []AlertRule `yaml:"rules"`
	// KeepDefaults keeps the default rule of each condition that no listed rule watches, including the conditions of later
	// releases. Default rules notify all receivers. With `false`, the listed rules replace all default rules.
	//
	// It is true in a parsed file that omits the key. It is always marshalled, so that false survives.
	KeepDefaults bool `yaml:"keep_defaults"`
	// Receivers lists the destinations of notifications. Receivers do not affect which rules are active.
	Receivers []AlertReceiver `yaml:"receivers"`
}

// Filled returns a copy of s whose Rules include the default rules that apply.
func (s AlertsSpec) Filled() AlertsSpec {
	if len(s.Rules) > 0 && !s.KeepDefaults {
		return s
	}
	kept := slices.DeleteFunc(DefaultAlertRules(), func(d AlertRule) bool {
		return slices.ContainsFunc(s.Rules, func(own AlertRule) bool { return own.When == d.When })
	})
	for k := range kept {
		for slices.ContainsFunc(s.Rules, func(own AlertRule) bool { return own.Name == kept[k].Name }) {
			kept[k].Name = "default-" + kept[k].Name
		}
	}
	s.Rules = slices.Concat(s.Rules, kept)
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
	f.Alerts.KeepDefaults = true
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
	events := []string{WhenRunFinished, WhenPromoted}
	oneOf(at+".when", r.When, append(AlertConditions(), events...), note)
	if slices.Contains(events, r.When) && (r.For != "" || r.Again != "" || len(r.Group) > 0) {
		note(at, "asks for the event %s, which opens no incident: remove the keys for, again and group", r.When)
	}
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
	if d, err := duration.Parse(text); err != nil || d <= 0 {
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
	// When is the condition that the rule watches, such as `job-failed`. The events `run-finished` and `model-promoted` send
	// one notice each, and open no incident.
	//
	// AlertConditions lists the conditions.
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
