package timeparse

import (
	"strings"
	"time"

	"cohort/dataplane/table/literal"
)

// IsPlainTime reports whether releases below feature level 7 accept s as a time. The current rules give the same time
// for such a value.
func IsPlainTime(s, unit string) bool {
	if literal.IsNumber(s) {
		if strings.ContainsAny(s, "eE") {
			return false
		}
		_, decimals, _ := strings.Cut(s, ".")
		if unit == "us" || unit == "ns" {
			return strings.Trim(decimals, "0") == ""
		}
		const maxDecimals = 6
		return len(decimals) <= maxDecimals
	}
	for _, layout := range []string{"2006-01-02 15:04:05", time.RFC3339, "2006-01-02T15:04:05", "2006-01-02"} {
		if _, err := time.Parse(layout, s); err == nil {
			return true
		}
	}
	return false
}
