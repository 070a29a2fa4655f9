package humanize

import (
	"fmt"
	"strings"
	"time"

	"cohort/dataplane/support/digits"
)

// FormatDuration formats a duration with its one or two largest units, such as 59s, 1h30m or 3d.
func FormatDuration(d time.Duration) string {
	d = max(d, 0)
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh%02dm", int(d.Hours()), int(d.Minutes())%60)
	default:
		return fmt.Sprintf("%dd", int(d.Hours())/24)
	}
}

// GroupDigits formats a number with thousands separators: 1,234,567.
func GroupDigits[N int | int64](n N) string { return digits.Group(n) }

// OneLine makes text from a file or a response safe to print on one line. It replaces
// ASCII control characters with spaces and truncates the text after 1,000 bytes.
func OneLine(s string) string {
	const longest = 1000
	if len(s) > longest {
		s = strings.ToValidUTF8(s[:longest], "") + "…"
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, strings.TrimSpace(s))
}
