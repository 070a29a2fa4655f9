package kafka

import (
	"fmt"
	"strings"
	"time"
)

// formatPeriod formats a duration as job files write it, such as 7d or 1d12h.
func formatPeriod(period time.Duration) string {
	var text strings.Builder
	for _, unit := range []struct {
		name string
		size time.Duration
	}{{"d", 24 * time.Hour}, {"h", time.Hour}, {"m", time.Minute}} {
		if period >= unit.size {
			fmt.Fprintf(&text, "%d%s", period/unit.size, unit.name)
			period %= unit.size
		}
	}
	if period > 0 || text.Len() == 0 {
		text.WriteString(period.String())
	}
	return text.String()
}
