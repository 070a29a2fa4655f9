package decision

import "math"

// From feature level 27, Event.Updated counts millionths of a revision, so that 5.25 lies between 5 and 6. Numbers beyond
// maxScaledRevision would overflow, and continue in steps of 1. Both parts together keep the order of all numbers.
const (
	RevisionDecimals  = 6
	revisionScale     = 1_000_000
	maxScaledRevision = 4_000_000_000_000 // a Unix time in milliseconds stays below this until 2096
	revisionOffset    = maxScaledRevision * (revisionScale - 1)
)

// ScaleRevision converts a whole revision, as extractions below feature level 27 store it, to the current scale.
func ScaleRevision(whole int64) int64 {
	switch {
	case whole == math.MinInt64: // lake.OldestRevision
		return whole
	case whole < 0:
		return -ScaleRevision(-whole)
	case whole <= maxScaledRevision:
		return whole * revisionScale
	}
	return min(whole, math.MaxInt64-revisionOffset) + revisionOffset
}

// IsScalable reports whether a number of millionths is small enough to be a revision as it is.
func IsScalable(millionths int64) bool {
	const limit = maxScaledRevision * revisionScale
	return millionths >= -limit && millionths <= limit
}

// AreSecondsApart reports whether two positive revisions are Unix times, in any unit, that differ by at most about three seconds.
func AreSecondsApart(earlier, later int64) bool {
	if !IsScalable(earlier) {
		earlier -= revisionOffset
		later -= revisionOffset
	}
	return later-earlier <= later/500_000_000
}
