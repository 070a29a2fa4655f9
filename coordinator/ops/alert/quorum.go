package alert

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

const (
	// minOutage is the minimum delay of a rule. It keeps elections and restarts silent.
	minOutage = 30 * time.Second
	// survivorDelay is the time that a survivor has to notify a receiver, before the next survivor tries too.
	survivorDelay = 10 * time.Second
	// minRecovery is how long a leader must be known before the incidents end. A coordinator that has just started needs a
	// moment to find that it has none.
	minRecovery = 5 * time.Second
)

// Outage is a coordinator's view of a cluster without a leader.
type Outage struct {
	Coordinator string
	Reason      string // why there is no leader
	Rank        int    // number of responding voters with a lower ID
	Reported    bool   // another coordinator has notified a receiver
}

// OutageRules returns the rules that watch a lost quorum. If there are none, the rules of lost coordinators apply, which
// only a leader would evaluate otherwise.
func OutageRules(all []jobfile.AlertRule) []jobfile.AlertRule {
	var rules []jobfile.AlertRule
	for _, when := range []string{jobfile.WhenQuorumLost, jobfile.WhenCoordinatorLost} {
		rules = slices.DeleteFunc(slices.Clone(all), func(r jobfile.AlertRule) bool { return r.When != when })
		if len(rules) > 0 {
			break
		}
	}
	return rules
}

// OutageIncidents holds a coordinator's own incidents, which cannot be replicated without a leader. Times are Unix milliseconds.
type OutageIncidents struct {
	Alerts []*wire.Alert // open or recently resolved

	lostAt      int64 // start of the outage; 0 while there is a leader
	reportedAt  int64 // when another coordinator was last seen reporting the outage
	recoveredAt int64 // since when there has been a leader; 0 during an outage
}

// Evaluate opens, updates and resolves the incidents. rules is a result of OutageRules. outage is nil while there is a leader.
func (o *OutageIncidents) Evaluate(rules []jobfile.AlertRule, outage *Outage, now int64) {
	if outage == nil {
		o.lostAt = 0
		o.recoveredAt = min(cmp.Or(o.recoveredAt, now), now) // the clock may have been set back
	} else {
		o.lostAt = min(cmp.Or(o.lostAt, now), now)
		o.recoveredAt = 0
		o.applyRules(rules, *outage, now)
	}
	hasRecovered := outage == nil && now-o.recoveredAt >= minRecovery.Milliseconds()
	for _, a := range o.Alerts {
		_, hasRule := ruleNamed(rules, a.Rule)
		if isFiring(a) && (hasRecovered || !hasRule) {
			a.Status = wire.AlertResolved
			a.Ended = afterNotices(now, a)
		}
	}
	o.Alerts = slices.DeleteFunc(o.Alerts, func(a *wire.Alert) bool { return !isFiring(a) && now-a.Ended >= MaxNoticeDelay.Milliseconds() })
}

// applyRules opens or updates an incident for each rule. The rules' delays restart while another coordinator reports the
// outage, so that it can restart without causing a second incident.
func (o *OutageIncidents) applyRules(rules []jobfile.AlertRule, outage Outage, now int64) {
	o.reportedAt = min(o.reportedAt, now)
	if outage.Reported {
		o.reportedAt = now
		o.Alerts = slices.DeleteFunc(o.Alerts, func(a *wire.Alert) bool { return isFiring(a) && len(a.Notified) == 0 })
	}
	text := fmt.Sprintf("coordinator %s has no working leader, and accepts no attempts or jobs: %s. "+
		`Check the coordinators and their network with "cohort doctor". See "cohort docs high-availability"`, outage.Coordinator, outage.Reason)
	waited := now - max(o.lostAt, o.reportedAt) - int64(outage.Rank)*survivorDelay.Milliseconds()
	for _, r := range rules {
		open := slices.IndexFunc(o.Alerts, func(a *wire.Alert) bool { return isFiring(a) && a.Rule == r.Name })
		switch {
		case open >= 0:
			o.Alerts[open].Text = text
		case waited >= max(r.ForMS(), minOutage.Milliseconds()):
			o.Alerts = append(o.Alerts, &wire.Alert{
				ID: incidentID(r.Name, outage.Coordinator, now), Rule: r.Name, Labels: map[string]string{"coordinator": outage.Coordinator},
				Status: wire.AlertFiring, Text: text, Count: 1, Since: o.lostAt,
			})
		}
	}
}

// RecordDelivery records that a notice was delivered or refused.
func (o *OutageIncidents) RecordDelivery(n wire.DeliveredNotice) {
	for _, a := range o.Alerts {
		switch {
		case a.ID != n.ID:
		case n.Refused:
			a.Refused = withDelivery(a.Refused, n)
		default:
			a.Notified = withDelivery(a.Notified, n)
		}
	}
}

// withDelivery returns an updated copy of times, because queued notices share the original.
func withDelivery(times map[string]int64, n wire.DeliveredNotice) map[string]int64 {
	updated := map[string]int64{n.Receiver: n.At}
	for destination, at := range times {
		updated[destination] = max(updated[destination], at)
	}
	return updated
}

// IsReported reports whether a receiver was notified of an open incident.
func (o *OutageIncidents) IsReported() bool {
	return slices.ContainsFunc(o.Alerts, func(a *wire.Alert) bool { return isFiring(a) && len(a.Notified) > 0 })
}

func isFiring(a *wire.Alert) bool { return a.Status == wire.AlertFiring }
