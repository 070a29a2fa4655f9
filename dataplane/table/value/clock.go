package value

import "time"

// Clock reports whether a time in microseconds can be a real date: it lies between 1990, before
// which no learning system kept a log, and 2100. Numbers that only give an order lie outside this
// range, and so do times that were read in the wrong unit.
func Clock(at int64) bool { return at >= clockFrom && at < clockTo }

const (
	clockFrom = 631_152_000 * int64(time.Second/time.Microsecond)
	clockTo   = 4_102_444_800 * int64(time.Second/time.Microsecond)
)
