package table_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

const canvasWithSurveyQuestion = "user,1: Sum?,1.0,2: How sure?,0.0\nu,4,1.0,very,0.0\n"

func wideColumns() settings.Columns {
	c := settings.WideColumns()
	c.Student = "user"
	return c
}

func TestUngradedAnswers_AreSkippedAndCounted(t *testing.T) {
	t.Parallel()
	const noPoints, ungraded = "the question is worth 0 points", "the answer is not graded yet"
	words := tabletest.Columns()
	words.Correct.Right, words.Correct.Wrong = "good", "bad"
	for name, c := range map[string]struct {
		text    string
		columns settings.Columns
		answers string
		skipped map[string]int64
	}{
		"Canvas": {canvasWithSurveyQuestion, wideColumns(), "a:1/1+", map[string]int64{noPoints: 1}},
		"Moodle": {
			"user;F 1 /1,00;F 2 /0,00;F 3 /2,00\nu;0,00;0,00;Bewertung notwendig\nv;Requires grading;0,00;2,00\n", wideColumns(),
			"a:F 1/F 1- b:F 3/F 3+",
			map[string]int64{noPoints: 2, ungraded: 2},
		},
		"Google Forms": {
			"user,A [Score],B [Score],C [Score],D [Score]\nu,-- / 0,0.00 / 0,-- / 1,1.00 / 1\n", wideColumns(),
			"a:D/D+",
			map[string]int64{noPoints: 2, ungraded: 1},
		},
		"long": {
			tabletest.Header + "1,u,i,k,0 / 0,1\n2,u,i,k,Not yet graded,2\n3,u,i,k,--/2,3\n4,u,i,k,2 / 2,4\n5,u,i,k,0/2,5\n", tabletest.Columns(),
			"a:i/k+ a:i/k-",
			map[string]int64{noPoints: 1, ungraded: 2},
		},
		"own words": {tabletest.Header + "1,u,i,k,good,1\n2,u,i,k,needs_grading,2\n", words, "a:i/k+", map[string]int64{ungraded: 1}},
	} {
		events, stats, err := tabletest.ReadText(t, c.text, c.columns)
		skipped := map[string]int64{}
		for _, d := range stats.Dropped {
			skipped[d.Reason] = d.Rows
		}
		if err != nil || tabletest.DescribeAnswers(events) != c.answers || !cmp.Equal(skipped, c.skipped) {
			t.Errorf("%s: got %s, %v, %v; want %s, %v", name, tabletest.DescribeAnswers(events), skipped, err, c.answers, c.skipped)
		}
	}
}

func TestZeroPointQuestions_AreKeptBelowFeatureLevel18(t *testing.T) {
	t.Parallel()
	f, m := tabletest.TextFile("quiz.csv", canvasWithSurveyQuestion), table.NewMapper(wideColumns(), mask.New(nil), table.Bounds{})
	f.Rules, m.Rules = schema.TimeRules, schema.TimeRules
	to := &table.Reader{Mapper: m, Emit: func(dataplane.Event) error { return nil }}
	if err := table.ScanFile(t.Context(), f, to); err != nil || to.Stats.Kept != 2 {
		t.Errorf("got %d answers, %v; want 2", to.Stats.Kept, err)
	}
}
