package quality

import (
	"fmt"
	"maps"
	"slices"
)

// gates has the data that the gates check.
type gates struct {
	in      Input
	limits  limits
	clock   Clock
	seen    int64 // number of events, including quarantined ones
	rejects *rejectCounts
	counts  *eventCounts
	profile *Profile
}

// all returns the results of all gates except the drift gates, in the order of the report.
func (g *gates) all() []Gate {
	return []Gate{
		g.completeness(), g.nulls(), g.types(), g.duplicates(), g.order(), g.freshness(), g.skew(), g.minClass(), g.minEvents(),
	}
}

// notedGate, gateOff and gateNotApplicable return gates that neither pass nor fail.
func notedGate(name, format string, args ...any) Gate {
	return Gate{Name: name, Status: Noted, Text: name + ": " + fmt.Sprintf(format, args...)}
}

func gateOff(name string) Gate {
	return Gate{Name: name, Status: Off, Text: name + ": no bound is set"}
}

func gateNotApplicable(name, format string, args ...any) Gate {
	return Gate{Name: name, Status: NotApplicable, Text: name + ": not applicable, " + fmt.Sprintf(format, args...)}
}

// gateAtLeast returns a gate that fails if value is below bound. gateAtMost returns a gate that fails if value is above
// bound. If bound is 0, the value is only noted.
func gateAtLeast(name string, value, bound float64, format string, args ...any) Gate {
	return boundedGate(name, value, bound, value < bound, "below", "at least", fmt.Sprintf(format, args...))
}

func gateAtMost(name string, value, bound float64, format string, args ...any) Gate {
	return boundedGate(name, value, bound, value > bound, "above", "at most", fmt.Sprintf(format, args...))
}

// boundedGate returns a gate with a threshold. Its text reads "NAME VALUE is BEYOND BOUND: WHY" if it fails, and "NAME
// VALUE, WITHIN BOUND: WHY" if it passes. For example, beyond is "above" and within is "at most".
func boundedGate(name string, value, bound float64, failed bool, beyond, within, why string) Gate {
	g := Gate{Name: name, Value: &value, Bound: &bound, Status: Passed}
	shown := formatApart(value, bound)
	switch {
	case bound == 0:
		g.Status = Noted
		g.Bound = nil
		g.Text = fmt.Sprintf("%s %s: %s (no bound is set)", name, shown, why)
	case failed:
		g.Status = Failed
		g.Text = fmt.Sprintf("%s %s is %s %s: %s", name, shown, beyond, formatPlain(bound), why)
	default:
		g.Text = fmt.Sprintf("%s %s, %s %s: %s", name, shown, within, formatPlain(bound), why)
	}
	return g
}

// completeness checks the fraction of rows that are valid events. An event with an impossible time or response time
// counts as invalid.
func (g *gates) completeness() Gate {
	const name = "completeness"
	c := g.in.Counts
	rows := c.Kept + c.Rejected
	if rows == 0 {
		return gateNotApplicable(name, "there are no rows")
	}
	bad := g.counts.sum(causeElapsed, causeEarly, causeLate, causeSkew)
	// Combine the two fractions, not the raw counts: in an incremental extraction, the row counts may cover only the
	// new rows, whereas the event counts cover the whole dataset.
	value := float64(ratioOf(c.Kept, rows) * (1 - ratioOf(bad, g.seen)))
	why := "all " + plural(rows, "row") + " are events"
	if value < 1 {
		why = fmt.Sprintf("%s of %s are no events%s", formatPercent(1-value), plural(rows, "row"), g.mostFrequentError())
	}
	gate := gateAtLeast(name, value, g.in.Spec.Completeness, "%s", why)
	if c.Rejected > 0 {
		gate.Lines = append(gate.Lines, fmt.Sprintf("%s of %s rejected by the extraction", groupDigits(c.Rejected), plural(rows, "row")))
	}
	for _, q := range []cause{causeElapsed, causeEarly, causeLate, causeSkew} {
		if n := g.counts.causes[q]; n > 0 {
			gate.Lines = append(gate.Lines, fmt.Sprintf("%s quarantined: %s", plural(n, "event"), q))
		}
	}
	for _, d := range c.Dropped {
		gate.Lines = append(gate.Lines, fmt.Sprintf("%s left out by a rule of the job: %s", plural(d.Rows, "row"), d.Reason))
	}
	return gate
}

// mostFrequentError names the most frequent error, with its number of rows.
func (g *gates) mostFrequentError() string {
	text, rows := g.rejects.mostFrequent()
	for c := causeElapsed; c <= causeSkew; c++ {
		if n := g.counts.causes[c]; n > rows {
			text = c.String()
			rows = n
		}
	}
	if rows == 0 {
		return ""
	}
	return fmt.Sprintf("; most: %s (%s)", text, groupDigits(rows))
}

// types reports the columns that have invalid values. These count against completeness.
func (g *gates) types() Gate {
	const name = "types"
	rows := g.in.Counts.Kept + g.in.Counts.Rejected
	var sum int64
	var lines []string
	for _, column := range slices.Sorted(maps.Keys(g.rejects.wrong)) {
		n := g.rejects.wrong[column]
		sum += n
		shown := "column " + column
		if column == "" {
			shown = "the whole row"
		}
		lines = append(lines, fmt.Sprintf("%s: %s, %s", shown, plural(n, "row"), formatPercent(ratioOf(n, rows))))
	}
	for _, c := range []cause{causeElapsed, causeEarly, causeLate} {
		if n := g.counts.causes[c]; n > 0 {
			sum += n
			lines = append(lines, fmt.Sprintf("%s: %s, %s", c, plural(n, "event"), formatPercent(ratioOf(n, g.seen))))
		}
	}
	if sum == 0 {
		if g.seen == 0 {
			return gateNotApplicable(name, "there are no events")
		}
		return Gate{Name: name, Status: Passed, Text: name + ": every value read is of its type and in range"}
	}
	gate := notedGate(name, "%s not of their type or out of range; they count against completeness", plural(sum, "value"))
	gate.Lines = lines
	return gate
}

// minClass checks the fraction of answers in the minority class, correct or wrong.
func (g *gates) minClass() Gate {
	const name = "min_class"
	t := g.counts
	if t.events == 0 {
		return gateNotApplicable(name, "there are no events")
	}
	rarer := t.right
	what := "right"
	if 2*t.right > t.events {
		rarer = t.events - t.right
		what = "wrong"
	}
	return gateAtLeast(name, ratioOf(rarer, t.events), g.in.Spec.MinClass, "%s of %s %s", groupDigits(rarer), plural(t.events, "answer"), verbFor(rarer)+" "+what)
}

func verbFor(n int64) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// minEvents checks the number of events. At least one is always required.
func (g *gates) minEvents() Gate {
	const name = "min_events"
	bound := max(g.in.Spec.MinEvents, 1)
	v := float64(g.counts.events)
	b := float64(bound)
	gate := Gate{Name: name, Status: Passed, Value: &v, Bound: &b}
	gate.Text = fmt.Sprintf("%s: %s of %s, at least %s", name, plural(g.counts.events, "event"), plural(g.counts.students, "student"), groupDigits(bound))
	if g.counts.events < bound {
		gate.Status = Failed
		gate.Text = fmt.Sprintf("%s %s is below %s", name, groupDigits(g.counts.events), groupDigits(bound))
	}
	return gate
}
