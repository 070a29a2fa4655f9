package alert

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestFindBadDay_NeedsEnoughAnswersThatAreRankedBadly(t *testing.T) {
	day := func(name string, answers int64, auc, calibration float64) wire.LiveDay {
		d := wire.LiveDay{Day: name}
		d.Answers = answers
		d.AUC = &auc
		d.Calibration = &calibration
		return d
	}
	withoutAUC := func(right int64) []wire.LiveDay {
		d := day("1", 200, 0, 0.22)
		d.AUC = nil
		d.Right = right
		return []wire.LiveDay{d}
	}
	for name, c := range map[string]struct {
		days []wire.LiveDay
		want string
	}{
		"an easy day":      {withoutAUC(192), ""},
		"all correct":      {withoutAUC(200), "1"},
		"nearly all wrong": {withoutAUC(3), "1"},
		"a hard unit":      {[]wire.LiveDay{day("1", 400, 0.68, 0.35)}, ""},
		"a weak model":     {[]wire.LiveDay{day("1", 400, 0.52, 0.1)}, ""},
		"one odd student":  {[]wire.LiveDay{day("1", 30, 0.3, 0.4), day("2", 300, 0.75, 0.05)}, ""},
		"a canary":         {[]wire.LiveDay{day("1", 120, 0.3, 0.4), day("1", 120, 0.3, 0.4)}, ""},
		"small bad days":   {[]wire.LiveDay{day("1", 900, 0.8, 0.02), day("2", 120, 0.45, 0.3), day("3", 120, 0.55, 0.3)}, "2"},
		"a later recovery": {[]wire.LiveDay{day("2", 900, 0.7, 0.05), day("1", 200, 0.3, 0.1)}, "1"},
	} {
		if got := findBadDay(c.days); got != c.want {
			t.Errorf("%s: got the day %q, want %q", name, got, c.want)
		}
	}
}
