package table

import (
	"slices"

	"cohort/dataplane/lake"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/listing"
)

// Stats has the row counts of an extraction.
type Stats struct {
	Rows     int64  `json:"rows"`               // all rows except the header
	Kept     int64  `json:"kept"`               // rows that became events
	Rejected int64  `json:"rejected,omitempty"` // rows that are not valid events
	Dropped  []Drop `json:"dropped"`            // rows dropped by a rule, grouped by reason

	Skipped []lake.SkippedFiles `json:"skipped,omitempty"` // whole files that were not read

	UnusableByDay map[int64]int64 `json:"-"` // see lake.Extraction
}

// Drop counts rows that were left out for one reason.
type Drop struct {
	Reason string `json:"reason"`
	Rows   int64  `json:"rows"`
	At     string `json:"at,omitempty"` // location of the first such row
}

// countDropped counts a dropped row. at returns the row's location, and is called only for the first row with each
// reason.
func (s *Stats) countDropped(reason string, at func() string) {
	for k := range s.Dropped {
		if s.Dropped[k].Reason == reason {
			s.Dropped[k].Rows++
			return
		}
	}
	s.Dropped = append(s.Dropped, Drop{Reason: reason, Rows: 1, At: at()})
}

// addSkipped adds files to the counts, so that each cause is listed once.
func addSkipped(counts []lake.SkippedFiles, files []listing.Skip) []lake.SkippedFiles {
	for _, more := range decode.CountSkipped(files) {
		hasSameCause := func(s lake.SkippedFiles) bool { return s.Cause == more.Cause && s.Ending == more.Ending }
		if k := slices.IndexFunc(counts, hasSameCause); k >= 0 {
			counts[k].Files += more.Files
		} else {
			counts = append(counts, more)
		}
	}
	return counts
}

// Discard moves a row that was already counted as kept to the dropped rows.
func (s *Stats) Discard(reason string, at func() string) {
	s.Kept--
	s.countDropped(reason, at)
}
