package quality

import "fmt"

// ExportSize has the rows of a full export when it was last accepted, and now. Rows count before any filter, so only the source can
// lower their number.
type ExportSize struct{ Before, Now int64 }

// testExportSize fails if a full export seems to be unfinished. p is the dataset's profile, and dated is Facts.IsDated.
func (c *Check) testExportSize(p *Profile, dated bool) finding {
	size := c.in.Export
	lost := size.Before - size.Now
	if lost <= 0 {
		return finding{}
	}
	f := finding{gate: gateRate, name: "rows that the full export has lost", bound: maxMissing}
	f.text = fmt.Sprintf("the full export may be unfinished: it has %s instead of %s", plural(size.Now, "row"), groupDigits(size.Before))
	if dated && lost >= minNewRows && p.Last < c.baseline.last {
		f.name += ", with its newest answers"
		f.value = float64(lost)
		f.bound = minNewRows - 1
		f.text += fmt.Sprintf(", and ends at %s instead of %s", formatTimestamp(p.Last), formatTimestamp(c.baseline.last))
		return f
	}
	// Each measure alone also falls in a sound export: the rows if it omits other activity, the events if a window moves or rows
	// lose skills, and the found answers if their times are row numbers.
	accepted := c.repeated.count(c.in.Bounds.From)
	missing := ratioOf(accepted.missing, accepted.missing+accepted.found)
	fewerEvents := ratioOf(max(c.in.BaselineEvents-p.Events, 0), c.in.BaselineEvents)
	f.value = min(ratioOf(lost, size.Before), missing, fewerEvents)
	return f
}
