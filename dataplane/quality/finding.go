package quality

import "slices"

// A finding is the result of one test against the baseline. The zero value means that the test had too little data.
type finding struct {
	gate, name   string
	value, bound float64 // the test fails if value exceeds bound, which is positive
	notable      bool    // the change deserves a warning even if the test passes
	text         string  // describes the change, if the finding is notable or fails
}

func (f finding) fails() bool { return f.value > f.bound }

func (f finding) isWorseThan(other finding) bool {
	if f.fails() != other.fails() {
		return f.fails()
	}
	if !f.fails() && f.notable != other.notable {
		return f.notable
	}
	return f.value/f.bound > other.value/other.bound
}

func (f finding) statistic() Statistic {
	return Statistic{Gate: f.gate, Name: f.name, Value: f.value, Bound: f.bound, Alarm: f.fails()}
}

// keepWorst adds a finding to a list that has the worst finding of each test.
func keepWorst(all []finding, f finding) []finding {
	if f.name == "" {
		return all
	}
	k := slices.IndexFunc(all, func(other finding) bool { return other.name == f.name })
	if k < 0 {
		return append(all, f)
	}
	if f.isWorseThan(all[k]) {
		all[k] = f
	}
	return all
}

// gateOf returns a drift gate, whose worst finding determines its status.
func gateOf(kind string, all []finding) Gate {
	name := driftPrefix + kind
	var worst finding
	var lines []string
	for _, f := range all {
		if f.gate != kind {
			continue
		}
		if lines == nil || f.isWorseThan(worst) {
			worst = f
		}
		s := f.statistic()
		lines = append(lines, s.line())
	}
	gate := Gate{Name: name, Value: &worst.value, Bound: &worst.bound, Text: name + ": " + worst.text, Lines: lines}
	switch {
	case lines == nil:
		return gateNotApplicable(name, "too few answers are comparable with the accepted data")
	case worst.fails():
		gate.Status = Failed
	case worst.notable:
		gate.Status = Warned
	default:
		gate.Status = Passed
		gate.Text = name + ": consistent with the accepted data"
	}
	return gate
}
