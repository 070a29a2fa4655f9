// Package duration parses the durations that users write in job files, configuration files, flags and query parameters.
package duration

import (
	"fmt"
	"math"
	"regexp"
	"time"
)

const hoursPerDay = 24

// withDays matches a sign, a number of days, and the smaller units that may follow.
var withDays = regexp.MustCompile(`^([-+]?)([0-9.]+)d([0-9.].*[a-z])?$`)

// Parse is like time.ParseDuration, but the text may begin with days, as in "7d", "1.5d" or "1d12h". A day has 24 hours.
func Parse(text string) (time.Duration, error) {
	parts := withDays.FindStringSubmatch(text)
	if parts == nil {
		return time.ParseDuration(text)
	}
	asHours, err := time.ParseDuration(parts[2] + "h")
	if err != nil || asHours > math.MaxInt64/hoursPerDay {
		return 0, fmt.Errorf("invalid number of days in the duration %q", text)
	}
	days := asHours * hoursPerDay
	total, err := time.ParseDuration(parts[1] + days.String() + parts[3])
	if err != nil {
		return 0, fmt.Errorf("invalid duration %q", text)
	}
	return total, nil
}

// HasDays reports whether a duration is written with days.
func HasDays(text string) bool { return withDays.MatchString(text) }
