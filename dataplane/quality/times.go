package quality

import "fmt"

// freshness checks how old the newest event is at the time of the run.
func (g *gates) freshness() Gate {
	const name = "freshness"
	switch {
	case g.limits.maxAge == 0 && !g.clock.Is:
		return gateOff(name)
	case !g.clock.Is:
		return gateNotApplicable(name, "%s", g.clock.Why)
	case g.counts.events == 0:
		return gateNotApplicable(name, "there are no events")
	}
	now := max(g.limits.at, g.in.FreshAt*millisecond)
	age := max(now-g.counts.last, 0)
	value := hoursOf(age)
	bound := hoursOf(g.limits.maxAge)
	summary := fmt.Sprintf("the newest event, of %s, is %s old", formatTimestamp(g.counts.last), formatDuration(age))
	gate := Gate{Name: name, Status: Passed, Value: &value, Bound: &bound}
	switch {
	case g.limits.maxAge == 0:
		gate.Status = Off
		gate.Bound = nil
		gate.Text = fmt.Sprintf("%s: %s (no bound is set)", name, summary)
	case age > g.limits.maxAge:
		gate.Status = Failed
		gate.Text = fmt.Sprintf("%s %s is above %s: %s at %s", name, formatDuration(age), formatDuration(g.limits.maxAge), summary, formatTimestamp(now))
	default:
		gate.Text = fmt.Sprintf("%s %s, at most %s: %s", name, formatDuration(age), formatDuration(g.limits.maxAge), summary)
	}
	return gate
}

// hoursOf converts microseconds to hours, the unit in which gates report times.
func hoursOf(micro int64) float64 { return round4(float64(micro) / (3600 * 1000 * millisecond)) }

// skew reports events that are later than the run. They are quarantined, and count against
// completeness.
func (g *gates) skew() Gate {
	const name = "skew"
	n := g.counts.sum(causeSkew, causeLate)
	switch {
	case g.limits.maxSkew == 0 && n == 0:
		return gateOff(name)
	case !g.clock.Is:
		return gateNotApplicable(name, "%s", g.clock.Why)
	case n == 0:
		return Gate{Name: name, Status: Passed, Text: fmt.Sprintf("%s: no event is more than %s later than the run", name, formatDuration(g.limits.maxSkew))}
	}
	value := hoursOf(g.counts.latestSkewed - g.limits.at)
	gate := notedGate(name, "%s later than the run, by up to %s: quarantined, and counted against completeness",
		plural(n, "event"), formatDuration(g.counts.latestSkewed-g.limits.at))
	gate.Value = &value
	return gate
}
