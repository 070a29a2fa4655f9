// Package humanize formats times, numbers and missing values for messages and table cells.
package humanize

import "fmt"

// VersionOrDash formats a version number, or returns a dash for 0.
func VersionOrDash(n int) string {
	if n == 0 {
		return "-"
	}
	return fmt.Sprint(n)
}

// YesOrNo returns "yes" or "NO".
func YesOrNo(ok bool) string {
	if ok {
		return "yes"
	}
	return "NO"
}

// ValueOrDash returns s, or a dash when it is empty.
func ValueOrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}
