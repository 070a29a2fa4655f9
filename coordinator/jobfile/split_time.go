package jobfile

import (
	"cmp"
	"time"

	"go.yaml.in/yaml/v3"
)

// The values of split.by. A parsed file has an empty value in place of SplitByStudent.
const (
	SplitByStudent = "student"
	SplitByTime    = "time"
)

// timeSplitValid is the default of split.valid for a split by time.
const timeSplitValid = 0.05

// TestSpan returns the length of the test period, or 0 if split.test is not a valid duration. A day has 24 hours.
func (s SplitSpec) TestSpan() time.Duration {
	span, _ := BeforeRun(Run + "-" + s.TestDuration)
	return span
}

// TestStart returns the start of the test period in Unix microseconds, or 0 if split.test is not a date or a time after 1970.
func (s SplitSpec) TestStart() int64 {
	start, err := ParseBound(s.TestFrom)
	if err != nil {
		return 0
	}
	return max(start.UnixMicro(), 0)
}

// testPeriod returns the value of split.test if it is a duration or a date, or "" if it is a number.
func (s SplitSpec) testPeriod() string { return cmp.Or(s.TestDuration, s.TestFrom) }

// MarshalYAML writes TestDuration or TestFrom as the value of the key test.
func (s SplitSpec) MarshalYAML() (any, error) {
	type plain SplitSpec // lacks MarshalYAML, which avoids infinite recursion
	if s.testPeriod() == "" {
		return plain(s), nil
	}
	var node yaml.Node
	if err := node.Encode(plain(s)); err != nil {
		return nil, err
	}
	fieldAt(&node, "test").SetString(s.testPeriod())
	return &node, nil
}

// takeTestPeriod handles a split.test that is a duration or a date. It stores the value in s and replaces it with 0 in
// the document, so that the key can be decoded as a number. The returned function restores the document.
func takeTestPeriod(root *yaml.Node, s *SplitSpec) (restore func()) {
	node := fieldAt(root, "split", "test")
	by := fieldAt(root, "split", "by")
	if node == nil || node.Kind != yaml.ScalarNode || (node.Tag != "!!str" && node.Tag != "!!timestamp") {
		return func() {}
	}
	switch given := (SplitSpec{TestDuration: node.Value, TestFrom: node.Value}); {
	case given.TestStart() != 0:
		s.TestFrom = node.Value
	case given.TestSpan() != 0 || (by != nil && by.Value == SplitByTime):
		s.TestDuration = node.Value
	default:
		return func() {}
	}
	written := *node
	node.Value = "0"
	node.Tag = "!!int"
	node.Style = 0
	return func() { *node = written }
}

// checkSplitBy checks split.by, and clears it unless the split is by time.
func (d *decoder) checkSplitBy(s *SplitSpec) {
	if s.By != "" {
		d.oneOf("split.by", s.By, SplitByStudent, SplitByTime)
	}
	if s.By != SplitByTime {
		s.By = ""
	}
}

// checkTimeSplit checks a split that is by time or has a test period, and sets the default of split.valid.
func (d *decoder) checkTimeSplit(s *SplitSpec) {
	if s.By != SplitByTime {
		d.errorAt("split.test", "is %s, which needs split.by: time", s.testPeriod())
		return
	}
	const forms = "it must be a duration such as 7d or 36h, a date such as 2026-05-01, or a fraction of the answers between 0 and 1"
	switch {
	case s.TestDuration != "" && s.TestSpan() == 0:
		d.errorAt("split.test", "is %q; "+forms, s.TestDuration)
	case s.testPeriod() == "" && !(s.Test > 0 && s.Test < 1):
		d.errorAt("split.test", "is %v; "+forms, s.Test)
	}
	if !d.has("split.valid") {
		s.Valid = timeSplitValid
	}
	if !(s.Valid > 0 && s.Valid < 1) {
		d.errorAt("split.valid", "is %v; it must be a fraction of the students between 0 and 1", s.Valid)
	}
	for _, f := range []struct{ path, value string }{{"split.file", s.File}, {"split.column", s.Column}, {"split.student", s.Student}} {
		if f.value != "" {
			d.errorAt(f.path, "cannot be combined with split.by: time, because a fold file holds out students")
		}
	}
}
