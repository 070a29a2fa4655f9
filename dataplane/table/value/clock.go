package value

import "time"

// IsPlausibleDate reports whether a time in Unix microseconds is a plausible date, meaning between 1990 and 2100. No learning
// system kept logs before 1990. Ordinal numbers and times read in the wrong unit fall outside this range.
func IsPlausibleDate(at int64) bool { return at >= clockFrom && at < clockTo }

const (
	clockFrom = 631_152_000 * int64(time.Second/time.Microsecond)
	clockTo   = 4_102_444_800 * int64(time.Second/time.Microsecond)
)
