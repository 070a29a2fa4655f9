package wire

import (
	"fmt"
	"time"

	"cohort/dataplane/table/value"
)

// TimeSplit specifies which of the latest answers are held out. Exactly one of its fields is set.
type TimeSplit struct {
	Span     int64   `json:"span_ms,omitempty"`  // length of the test period, which ends with the newest answer
	Fraction float64 `json:"fraction,omitempty"` // the fraction of all answers to hold out
	From     int64   `json:"from_us,omitempty"`  // the start of the period (inclusive), in Unix microseconds
}

// ByTime reports whether the split holds out the latest answers instead of students.
func (s Split) ByTime() bool { return s.Time != TimeSplit{} }

// MinTestAnswers is the number of test answers below which metrics are mostly chance. At 100 answers, the standard error of an
// AUC is about 0.05.
const MinTestAnswers = 100

// TimeCut is where a split by time divides a dataset. A model learns from the answers up to and including At, and is
// tested on the later answers.
type TimeCut struct {
	At     int64 `json:"at_us"`          // Unix microseconds, or a sequence number if the data has no timestamps
	Before int64 `json:"answers_before"` // number of answers up to and including At
	After  int64 `json:"answers_after"`
}

// String returns the time of the cut in UTC or, if the data has no timestamps, the number of answers before the cut.
func (c TimeCut) String() string {
	if !value.IsPlausibleDate(c.At) {
		return fmt.Sprintf("the first %d answers", c.Before)
	}
	return time.UnixMicro(c.At).UTC().Format(time.RFC3339Nano)
}
