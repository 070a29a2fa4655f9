package dataplane

import "strings"

// GroupSeparator separates the values in Event.Groups. No value contains it.
const GroupSeparator = "\x1f"

// JoinGroups returns the Event.Groups for one value per group column. An empty value is a missing value. The result is
// empty if all values are missing.
func JoinGroups(values []string) string {
	return strings.TrimRight(strings.Join(values, GroupSeparator), GroupSeparator)
}

// GroupValue returns the value that an Event.Groups has for a group column, numbered from 0. It is empty if the value is missing.
func GroupValue(groups string, column int) string {
	for range column {
		_, groups, _ = strings.Cut(groups, GroupSeparator)
	}
	value, _, _ := strings.Cut(groups, GroupSeparator)
	return value
}
