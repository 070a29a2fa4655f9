package quality

import (
	"fmt"
	"strings"
)

// drift takes the comparison with the last accepted dataset. It returns two gates: one for the correctness of answers,
// and one for the population of students and skills. The gates share one false-alarm rate. They apply below
// featurelevel.ChangingCourses.
func (g *gates) drift(d *Drift) (*Drift, []Gate) {
	names := [...]string{gateRate, gatePopulation}
	whole := func(make func(name string) Gate) (gates []Gate) {
		for _, n := range names {
			gates = append(gates, make(driftPrefix+n))
		}
		return gates
	}
	switch {
	case !g.in.Spec.Drift:
		return nil, whole(func(n string) Gate { return Gate{Name: n, Status: Off, Text: n + ": off"} })
	case g.in.Reference == nil:
		return nil, whole(func(n string) Gate { return gateNotApplicable(n, "no dataset has been accepted before") })
	}
	if d.Why != "" {
		return d, whole(func(n string) Gate { return gateNotApplicable(n, "%s", d.Why) })
	}
	var gates []Gate
	for _, n := range names {
		gates = append(gates, d.gate(n))
	}
	return d, gates
}

// gate returns the gate with the given name, which fails if any of its statistics raises an alarm. Its value is the
// statistic that is highest relative to its threshold.
func (d *Drift) gate(of string) Gate {
	var worst *Statistic
	gate := Gate{Name: driftPrefix + of, Status: Passed}
	for k := range d.Statistics {
		s := &d.Statistics[k]
		if s.Gate != of {
			continue
		}
		gate.Lines = append(gate.Lines, s.line())
		if s.Why != "" {
			continue
		}
		if s.Alarm {
			gate.Status = Failed
		}
		if worst == nil || float64(s.Value*worst.Bound) > float64(worst.Value*s.Bound) {
			worst = s
		}
	}
	gate.Value = &worst.Value
	gate.Bound = &worst.Bound
	why := d.change(of)
	if gate.Status == Failed {
		gate.Text = fmt.Sprintf("%s: %s %s is above %s: %s", gate.Name, worst.Name, formatApart(worst.Value, worst.Bound), formatApart(worst.Bound, worst.Value), why)
	} else {
		gate.Text = fmt.Sprintf("%s: within what chance gives: %s", gate.Name, why)
	}
	return gate
}

// line describes a statistic in one line.
func (s *Statistic) line() string {
	if s.Why != "" {
		return fmt.Sprintf("%s %.4f, not tested: %s", s.Name, s.Value, s.Why)
	}
	line := fmt.Sprintf("%s %s, at most %s", s.Name, formatApart(s.Value, s.Bound), formatApart(s.Bound, s.Value))
	if s.Alarm {
		line += ": alarm"
	}
	return line
}

// change describes in words what has changed.
func (d *Drift) change(of string) string {
	if of == gateRate {
		return fmt.Sprintf("the share right went from %s to %s (%d and %s)",
			formatPercent(d.Accepted.AnswerRate), formatPercent(d.Candidate.AnswerRate), d.Accepted.Students, plural(d.Candidate.Students, "student"))
	}
	text := fmt.Sprintf("from %.1f answers a student to %.1f", d.Accepted.perStudent(), d.Candidate.perStudent())
	var skills []string
	for _, m := range d.Moved[:min(len(d.Moved), 2)] {
		skills = append(skills, fmt.Sprintf("%q from %s to %s", shortenName(m.Skill), formatPercent(m.Accepted[0]), formatPercent(m.Now[0])))
	}
	if len(skills) > 0 {
		text += ", of which skill " + strings.Join(skills, ", skill ")
	}
	return text
}

func (s Side) perStudent() float64 { return ratioOf(s.Answers, int64(s.Students)) }

// shortenName cuts long names to 40 characters.
func shortenName(name string) string {
	const maxRunes = 40
	r := []rune(name)
	if len(r) <= maxRunes {
		return name
	}
	return string(r[:maxRunes-1]) + "…"
}
