// Package exclusion decides which answers do not count because their question had a wrong answer key. Serving, training and
// batch scoring share this rule.
package exclusion

import "cohort/dataplane/table/value"

// Set maps the value.ID of each affected item to the time at which its key was corrected, in Unix microseconds.
type Set map[string]int64

// Add excludes the answers to an item before a time. If the item is in the set, the later time applies.
func (s Set) Add(item string, until int64) {
	id := value.ID(item)
	s[id] = max(s[id], until)
}

// Covers reports whether an answer is excluded. An answer without a date may be from any time, so it is always excluded.
func (s Set) Covers(item string, at int64) bool {
	if len(s) == 0 {
		return false
	}
	until, listed := s[value.ID(item)]
	return listed && (at < until || !value.IsPlausibleDate(at))
}
