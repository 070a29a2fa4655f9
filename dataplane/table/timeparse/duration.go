package timeparse

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"cohort/dataplane"
)

// Response times are also written as durations: PT1M3.5S (ISO 8601, as in xAPI), 0 days 00:01:03.5 (pandas) and
// 00:01:03.5 (spreadsheets).

var (
	isoDuration = regexp.MustCompile(`^-?P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:[.,]\d+)?)S)?)?$`)
	clockTime   = regexp.MustCompile(`^-?(?:(\d+) days? )?\+?(\d{1,3}):(\d{2}):(\d{2}(?:[.,]\d+)?)$`)
)

// Duration parses a response time that is written as a duration, and returns it in milliseconds. It returns 0 (unknown)
// for negative durations and for durations above dataplane.MaxElapsed.
func Duration(text string) (ms int64, ok bool) {
	if !strings.ContainsAny(text, "PT:") {
		return 0, false
	}
	parts := isoDuration.FindStringSubmatch(text)
	if parts == nil {
		parts = clockTime.FindStringSubmatch(text)
	}
	if parts == nil || strings.Join(parts[1:], "") == "" { // isoDuration also matches "PT", which has no amount
		return 0, false
	}
	total := 0.0
	units := []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} // of the groups in both patterns
	for k, unit := range units {
		amount := parts[k+1]
		if amount == "" {
			continue
		}
		n, err := strconv.ParseFloat(strings.Replace(amount, ",", ".", 1), 64)
		if err != nil {
			return 0, false
		}
		total += n * float64(unit/time.Millisecond)
	}
	if total > dataplane.MaxElapsed || strings.HasPrefix(text, "-") {
		return 0, true
	}
	return int64(total), true
}
