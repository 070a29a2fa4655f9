package stage

import (
	"cmp"
	"fmt"

	"cohort/dataplane/support/reword"
	"cohort/dataplane/table"
)

// explainNoEvents explains why an import or an extraction has no events.
func explainNoEvents(read *table.Reader) string {
	rows := read.Stats.Rows
	dropped := read.Stats.Dropped
	switch {
	case read.FirstReject() != nil:
		return fmt.Sprintf("none of the %d rows is a valid event; the first error: %v", rows, read.FirstReject())
	case len(dropped) == 0:
		return "no events"
	}
	text := fmt.Sprintf("no events: all %d rows were left out, %d of them for this reason: %s", rows, dropped[0].Rows, dropped[0].Reason)
	if dropped[0].Rows == rows {
		text = fmt.Sprintf("no events: all %d rows were left out: %s", rows, dropped[0].Reason)
	}
	if why := read.ExplainUnskilled(); why != "" {
		text += "; " + reword.Stored(why)
	}
	return text
}

// isEmpty reports whether an extraction has no events, although no row was invalid.
func (x *extractor) isEmpty() bool { return !x.hasEvents() && len(x.rejects) == 0 }

// describeEmpty explains why an extraction is empty.
func (x *extractor) describeEmpty() string {
	read := cmp.Or(x.history, x.read)
	if len(read.Stats.Dropped) == 0 {
		return "there are no answers yet"
	}
	return explainNoEvents(read)
}
