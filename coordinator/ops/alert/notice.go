package alert

import (
	"slices"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// Kind is the reason for a notice.
type Kind string

// The kinds.
const (
	Fired    Kind = "firing"   // the incident has opened
	Grew     Kind = "grown"    // it has more problems than at the last notice
	Reminded Kind = "reminder" // it is still open
	Over     Kind = "resolved" // it has ended
)

// Notice is a notification of one receiver about one incident.
type Notice struct {
	Receiver string
	Kind     Kind
	Alert    wire.Alert
	At       int64 // time to store as Alert.Notified after the delivery, Unix milliseconds
	After    int64 // when the receiver was last notified of the incident; 0: never
	Held     bool  // a silence holds it back: not sent, but stored as if it was
}

// How long notices wait.
const (
	// Gather is how long the first notice of an incident waits for further problems.
	Gather = 5 * time.Second
	// Regroup is the least time between two notices about an incident that grows.
	Regroup = 5 * time.Minute
	// Stale is how long after the end of an incident a receiver is still notified of it. It
	// matters when the receiver was down.
	Stale = time.Hour
)

// Mail has the arguments of Due.
type Mail struct {
	Open, Ended []*wire.Alert
	Silences    []*wire.Silence
	Rules       []jobfile.AlertRule
	Receivers   []string
	Told        map[string]map[string]int64 // receiver → incident → last delivery, which the state may not have yet
	Now         int64
}

// Due returns the notices to be sent now, at most one for each incident and receiver.
func Due(m Mail) []Notice {
	var due []Notice
	for _, a := range slices.Concat(m.Open, m.Ended) {
		rule, ok := ruleNamed(m.Rules, a.Rule)
		silent := slices.ContainsFunc(m.Silences, func(s *wire.Silence) bool { return s.Holds(a, m.Now) })
		for _, r := range m.Receivers {
			if ok && len(rule.To) > 0 && !slices.Contains(rule.To, r) {
				continue
			}
			notified := max(a.Notified[r], m.Told[r][a.ID])
			kind, ok := m.dueKind(a, rule, notified, silent)
			if !ok {
				continue
			}
			n := Notice{Receiver: r, Kind: kind, Alert: *a, After: notified, At: max(m.Now, a.Grown, a.Ended), Held: silent && kind == Over}
			if kind == Fired && a.Status == wire.AlertResolved { // as it was; the end follows
				n.At, n.Alert.Status, n.Alert.Ended = a.Ended-1, wire.AlertFiring, 0
			}
			due = append(due, n)
		}
	}
	return due
}

func ruleNamed(rules []jobfile.AlertRule, name string) (jobfile.AlertRule, bool) {
	for _, r := range rules {
		if r.Name == name {
			return r, true
		}
	}
	return jobfile.AlertRule{}, false
}

// dueKind returns the kind of notice that is due for an incident, if any. notified is when the
// receiver was last notified of it; 0: never.
func (m Mail) dueKind(a *wire.Alert, rule jobfile.AlertRule, notified int64, silent bool) (Kind, bool) {
	if a.Status == wire.AlertResolved {
		// Nobody needs to learn of the end if it came at once, or if somebody has taken care of it.
		brief := notified == 0 && (a.Ended-a.Since < Gather.Milliseconds() || a.By != "")
		kind := Over
		if notified == 0 && !silent { // it ended before the receiver, or a new leader, was there
			kind = Fired
		}
		return kind, notified < a.Ended && m.Now-a.Ended < Stale.Milliseconds() && !brief
	}
	switch again := rule.AgainMS(); {
	case silent, a.Status == wire.AlertAcknowledged:
		return "", false
	case notified == 0:
		return Fired, m.Now-a.Since >= Gather.Milliseconds()
	case a.Grown > notified && m.Now-notified >= Regroup.Milliseconds():
		return Grew, true
	default:
		return Reminded, again > 0 && m.Now-notified >= again
	}
}
