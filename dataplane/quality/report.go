package quality

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane/phrase"
)

// Report describes a dataset, and says whether it has passed.
type Report struct {
	Version     int           `json:"version"`
	Name        string        `json:"name"`
	At          int64         `json:"at"`                // Unix milliseconds
	OK          bool          `json:"ok"`                // no gate has failed
	Failure     string        `json:"failure,omitempty"` // text of the gates that failed, in one line
	Rows        Counts        `json:"rows"`
	Clock       Clock         `json:"clock"`
	Events      int64         `json:"events"` // number of kept events; Students, Skills and Right cover only these
	Students    int64         `json:"students"`
	Skills      int           `json:"skills"`
	Right       int64         `json:"right"` // correct answers
	Quarantined []Quarantined `json:"quarantined"`
	Gates       []Gate        `json:"gates"`
	Drift       *Drift        `json:"drift,omitempty"`
}

// Quarantined counts events that must not be used for training.
type Quarantined struct {
	Reason string `json:"reason"`
	Events int64  `json:"events"`
}

// Gate is the result of one check.
type Gate struct {
	Name   string   `json:"name"`
	Status Status   `json:"status"`
	Value  *float64 `json:"value,omitempty"`
	Bound  *float64 `json:"bound,omitempty"` // the threshold, or nil
	Text   string   `json:"text"`
	Lines  []string `json:"lines,omitempty"` // details
}

// Status is the outcome of a gate.
type Status string

// The statuses. Only a failed gate stops a pipeline.
const (
	Passed        Status = "passed"
	Failed        Status = "failed"
	Noted         Status = "noted"          // the value is reported, but has no threshold
	Warned        Status = "warned"         // needs attention, but does not fail
	Off           Status = "off"            // the gate is disabled in the settings
	NotApplicable Status = "not applicable" // the gate has no data to check
)

// reportVersion is the version of a report's JSON.
const reportVersion = 1

// summarize sets OK and Failure from the gates.
func (r *Report) summarize() {
	var failed []string
	for _, g := range r.Gates {
		if g.Status == Failed {
			failed = append(failed, g.Text)
		}
	}
	r.OK = len(failed) == 0
	r.Failure = strings.Join(failed, phrase.CheckSeparator)
}

// Err returns nil if the dataset has passed. Otherwise the error wraps ErrFailed and says in one
// line which numbers were out of bounds.
func (r *Report) Err() error {
	if r.OK {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrFailed, r.Failure)
}

// FailedDrift reports whether a drift gate has failed.
func (r *Report) FailedDrift() bool {
	return slices.ContainsFunc(r.Gates, func(g Gate) bool { return g.Status == Failed && strings.HasPrefix(g.Name, driftPrefix) })
}

// ErrFailed means that a dataset is not suitable for training.
var ErrFailed = errors.New("the dataset did not pass")

// QuarantinedEvents returns how many events a Filter removes.
func (r *Report) QuarantinedEvents() (n int64) {
	for _, q := range r.Quarantined {
		n += q.Events
	}
	return n
}

// Encode returns a report as JSON. Equal reports give equal bytes.
func (r *Report) Encode() ([]byte, error) {
	data, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("encode report: %w", err)
	}
	return append(data, '\n'), nil
}

// ErrReport means that the data is not a valid report of the current version.
var ErrReport = errors.New("invalid data quality report")

// DecodeReport decodes the output of Encode. It returns ErrReport for any other input.
func DecodeReport(data []byte) (*Report, error) {
	r := new(Report)
	if err := json.Unmarshal(data, r); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrReport, err)
	}
	if r.Version != reportVersion {
		return nil, fmt.Errorf("%w: it has version %d, but this binary reads version %d", ErrReport, r.Version, reportVersion)
	}
	return r, nil
}
