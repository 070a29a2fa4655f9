package jobfile

import (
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

// MarshalYAML writes TestDuration as the value of the key test.
func (s SplitSpec) MarshalYAML() (any, error) {
	type plain SplitSpec // without this method
	if s.TestDuration == "" {
		return plain(s), nil
	}
	var node yaml.Node
	if err := node.Encode(plain(s)); err != nil {
		return nil, err
	}
	fieldAt(&node, "test").SetString(s.TestDuration)
	return &node, nil
}

// takeTestDuration moves a duration from split.test to s.TestDuration, so that the key decodes as the number 0. The returned
// function restores the document.
func takeTestDuration(root *yaml.Node, s *SplitSpec) (restore func()) {
	node, by := fieldAt(root, "split", "test"), fieldAt(root, "split", "by")
	if node == nil || node.Kind != yaml.ScalarNode || node.Tag != "!!str" {
		return func() {}
	}
	if (by == nil || by.Value != SplitByTime) && (SplitSpec{TestDuration: node.Value}).TestSpan() == 0 {
		return func() {}
	}
	written := *node
	s.TestDuration, node.Value, node.Tag, node.Style = node.Value, "0", "!!int", 0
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

// checkTimeSplit checks a split that is by time or has a duration, and sets the default of split.valid.
func (d *decoder) checkTimeSplit(s *SplitSpec) {
	if s.By != SplitByTime {
		d.at("split.test", "is the duration %s, which needs split.by: time", s.TestDuration)
		return
	}
	const forms = "it must be a duration such as 7d or 36h, or a fraction of the answers between 0 and 1"
	switch {
	case s.TestDuration != "" && s.TestSpan() == 0:
		d.at("split.test", "is %q; "+forms, s.TestDuration)
	case s.TestDuration == "" && !(s.Test > 0 && s.Test < 1):
		d.at("split.test", "is %v; "+forms, s.Test)
	}
	if !d.has("split.valid") {
		s.Valid = timeSplitValid
	}
	if !(s.Valid > 0 && s.Valid < 1) {
		d.at("split.valid", "is %v; it must be a fraction of the students between 0 and 1", s.Valid)
	}
	for _, f := range []struct{ path, value string }{{"split.file", s.File}, {"split.column", s.Column}, {"split.student", s.Student}} {
		if f.value != "" {
			d.at(f.path, "cannot be combined with split.by: time, because a fold file holds out students")
		}
	}
}
