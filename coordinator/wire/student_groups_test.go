package wire_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func TestCheckGates_GroupCalibrationUsesLowerBound(t *testing.T) {
	group := func(low, value float64) wire.StudentGroup {
		return wire.StudentGroup{Column: "school", Calibration: &value, CalibrationLow: &low, CalibrationHigh: new(2*value - low)}
	}
	noisy, biased, tiny := group(0, 0.2), group(0.06, 0.08), wire.StudentGroup{Pooled: true}
	for name, c := range map[string]struct {
		groups []wire.StudentGroup
		pass   bool
	}{
		"large error by chance": {[]wire.StudentGroup{noisy, tiny}, true},
		"significant error":     {[]wire.StudentGroup{noisy, biased, tiny}, false},
		"nothing measured":      {[]wire.StudentGroup{tiny}, false},
	} {
		var e wire.Evaluation
		if k := wire.WorstCalibrated(c.groups); k >= 0 {
			e.WorstGroup = &c.groups[k]
		}
		got := wire.CheckGates(jobfile.GatesSpec{GroupCalibration: 0.05}, e)
		if len(got) != 1 || got[0].Name != "group_calibration" || got[0].Pass != c.pass {
			t.Errorf("%s: got %+v, want pass = %v", name, got, c.pass)
		}
	}
}
