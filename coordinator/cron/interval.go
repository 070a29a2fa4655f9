package cron

import "time"

// LongestInterval returns the maximum time between two runs of a cron expression, or 0 if it is invalid. It samples the runs after
// a fixed date in UTC, so the result depends neither on the clock nor on daylight saving time.
func LongestInterval(expression string) time.Duration {
	const sampledRuns = 8 * 24 * 60 // more than a week of any expression
	line, err := Parse(expression, time.UTC)
	if err != nil {
		return 0
	}
	from := time.Date(2024, time.January, 1, 0, 0, 0, 0, time.UTC)
	runs := line.Between(from.UnixMilli(), from.AddDate(5, 0, 0).UnixMilli(), sampledRuns)
	var longest int64
	for k := 1; k < len(runs); k++ {
		longest = max(longest, runs[k]-runs[k-1])
	}
	return time.Duration(longest) * time.Millisecond
}
