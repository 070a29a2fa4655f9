package itemreport

import (
	"testing"

	"cohort/coordinator/wire"
)

// periodOf returns a period with 40 weak, 70 average and 40 strong students, and the given numbers of correct answers.
func periodOf(day, weak, average, strong int32) period {
	return period{Day: day, Cells: [][3]int32{{binOf(-1), 40, weak}, {binOf(0), 70, average}, {binOf(1), 40, strong}}}
}

func TestExplainFinding_QuotesStudentCounts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind    string
		periods []period
		want    string
	}{
		{wire.ItemWrongKey, []period{periodOf(0, 0, 0, 0)}, "0 of 150 students answered correctly, not even the 40 strongest."},
		{wire.ItemWrongKey, []period{{Cells: [][3]int32{{binOf(0), 60, 0}}}}, "0 of 60 students answered correctly."},
		{wire.ItemSuspect, []period{periodOf(0, 1, 2, 0)}, "3 of 150 students (2 %) answered correctly, but none of the 40 strongest did."},
		{wire.ItemSuspect, []period{periodOf(0, 0, 1, 2)}, "3 of 150 students (2 %) answered correctly, including only 2 of the 40 strongest (5 %)."},
		{
			wire.ItemWrongKey,
			[]period{periodOf(0, 24, 17, 4)},
			"45 of 150 students (30 %) answered correctly, and strong students did worse than weak students: " +
				"4 of the 40 strongest (10 %) against 24 of the 40 weakest (60 %).",
		},
		{
			wire.ItemFlat,
			[]period{periodOf(0, 20, 33, 22)},
			"75 of 150 students (50 %) answered correctly, and strong students did little better than weak students: " +
				"22 of the 40 strongest (55 %) against 20 of the 40 weakest (50 %).",
		},
		{
			wire.ItemWrongKey,
			[]period{periodOf(20_000, 24, 60, 36), periodOf(20_100, 0, 0, 0)},
			"Before 2025-01-12, 120 of 150 students (80 %) answered correctly. Since then, 0 of 150 students answered correctly, not even the 40 strongest.",
		},
		{
			wire.ItemEasier,
			[]period{periodOf(0, 4, 21, 20), periodOf(0, 30, 65, 40)},
			"At first, 45 of 150 students (30 %) answered correctly. Later, 135 of 150 students (90 %) did. The students' ability does not explain this.",
		},
	} {
		if got := explainFinding(c.kind, c.periods, len(c.periods)-1); got != c.want {
			t.Errorf("%s:\ngot  %q\nwant %q", c.kind, got, c.want)
		}
	}
}

func TestAnalyze_GivesAReasonForEachFinding(t *testing.T) {
	t.Parallel()
	c := newCatalogue(t, 0)
	c.slope[0] = -1.5
	clear(c.slope[1:11])
	for _, f := range Analyze(c.train(), nil) {
		if (f.Finding == "") != (f.Reason == "") {
			t.Errorf("item %s has the finding %q and the reason %q; want both or neither", f.Item, f.Finding, f.Reason)
		}
	}
}
