package extract

import (
	"encoding/json"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
)

// A stored record has the student, the item and the skill, so a filter on these columns can be applied to it at any time. A filter
// on another column can be applied only while the source has the row. A hidden record therefore remembers which of those filters it
// has passed, and returns once they imply the job's filters.

const lateFilterNote = "(only filters on the student, item and skill apply to the expired answers)"

// filterSets is lake.Extraction.PassedFilters.
type filterSets = [][]settings.Filter

// filterEdit applies the job's filters to the stored records of an extraction that may have had other filters.
type filterEdit struct {
	isUnchanged bool
	isDecidable bool // the visible records are known to pass the filters on other columns
	old         []settings.Filter
	current     []settings.Filter
	passed      filterSets
	selects     func(answer []dataplane.Event, k int) bool // see table.Mapper.SelectsStored
	transitions map[dataplane.RecordState]transition
}

func newFilterEdit(c *config, base *lake.Extraction, selects func([]dataplane.Event, int) bool) *filterEdit {
	digest, old := base.FilterDigest, base.Filters
	if !decision.KeepsRecords(base.MoveRule) {
		digest, old = c.describeFilters(c.start.filters)
	}
	return &filterEdit{
		isUnchanged: digest == c.format.FilterDigest, isDecidable: filtersImply(old, c.format.Filters),
		old: old, current: c.format.Filters, passed: slices.Clone(base.PassedFilters), selects: selects,
	}
}

// describeFilters returns the values of lake.Extraction.FilterDigest and Filters. A filter's values may identify a student.
func (in input) describeFilters(filters []settings.Filter) (digest string, unstored []settings.Filter) {
	if len(filters) == 0 {
		return "", nil
	}
	maskAll := func(values []string) (masked []string) {
		for _, text := range values {
			masked = append(masked, in.digests.Mask("filter value "+text))
		}
		return masked
	}
	for _, f := range unstoredFilters(filters, in.s.Columns) {
		unstored = append(unstored, settings.Filter{Column: f.Column, Keep: maskAll(f.Keep), Drop: maskAll(f.Drop)})
	}
	text, _ := json.Marshal(filters) // the settings of a stage are valid JSON
	return in.digests.Mask(string(text)), unstored
}

// apply sets the states of an answer's stored records, which the source no longer has.
func (f *filterEdit) apply(answer []dataplane.Event) {
	if f.isUnchanged {
		return
	}
	before := slices.Clone(answer)
	for k, e := range before {
		switch {
		case !f.selects(before, k):
			answer[k].State = f.transitionOf(e.State).unread
		case f.transitionOf(e.State).passesCurrent:
			answer[k].State = decision.Visible
		}
	}
}

// hideExcluded returns the state of a stored record whose row a filter excludes. read is the state that the reader gave the row.
func (f *filterEdit) hideExcluded(stored, read dataplane.RecordState) dataplane.RecordState {
	if read == table.HiddenByOtherColumn {
		return f.transitionOf(stored).failing
	}
	return f.transitionOf(stored).passing
}

// transition says what becomes of the stored records with one state.
type transition struct {
	passesCurrent bool // the records are known to pass the job's filters on other columns
	// The state of a record that is to be hidden, if its row passes or fails those filters, or if the source no longer has it.
	passing, failing, unread dataplane.RecordState
}

// transitionOf compares the filters once for each state, because they may list thousands of values.
func (f *filterEdit) transitionOf(state dataplane.RecordState) transition {
	if t, ok := f.transitions[state]; ok {
		return t
	}
	passed := f.old
	if decision.IsHidden(state) {
		passed = f.passed[state-decision.Hidden]
	}
	known := f.hiddenState(passed)
	t := transition{passesCurrent: filtersImply(passed, f.current), passing: known, failing: known, unread: known}
	switch {
	case !t.passesCurrent:
		t.passing = f.hiddenState(slices.Concat(passed, f.current))
	case len(f.current) > 0: // a row that fails has changed since it passed
		t.failing = f.hiddenState(nil)
	}
	if f.transitions == nil {
		f.transitions = map[dataplane.RecordState]transition{}
	}
	f.transitions[state] = t
	return t
}

// hiddenState returns the state of a hidden record that has passed some filters.
func (f *filterEdit) hiddenState(passed []settings.Filter) dataplane.RecordState {
	k := slices.IndexFunc(f.passed, func(set []settings.Filter) bool { return filtersImply(set, passed) && filtersImply(passed, set) })
	if k < 0 {
		k = len(f.passed)
		f.passed = append(f.passed, passed)
	}
	return decision.Hidden + dataplane.RecordState(k)
}

// unstoredFilters returns the filters whose columns a stored record does not have.
func unstoredFilters(filters []settings.Filter, c settings.Columns) []settings.Filter {
	storedColumns := []string{c.Student, c.Item, c.Skill}
	return slices.DeleteFunc(slices.Clone(filters), func(f settings.Filter) bool { return slices.Contains(storedColumns, f.Column) })
}

// filtersImply reports whether every row that passes some filters also passes the wanted filters.
func filtersImply(passed, wanted []settings.Filter) bool {
	for _, f := range wanted {
		if !slices.ContainsFunc(passed, func(p settings.Filter) bool { return filterImplies(p, f) }) {
			return false
		}
	}
	return true
}

// filterImplies reports whether every row that passes filter a also passes filter b.
func filterImplies(a, b settings.Filter) bool {
	isComparable := a.Column == b.Column && (len(a.Keep) > 0) == (len(b.Keep) > 0)
	return isComparable && isSubset(a.Keep, b.Keep) && isSubset(b.Drop, a.Drop)
}

func isSubset(part, all []string) bool {
	sorted := slices.Sorted(slices.Values(all))
	return !slices.ContainsFunc(part, func(s string) bool {
		_, isListed := slices.BinarySearch(sorted, s)
		return !isListed
	})
}
