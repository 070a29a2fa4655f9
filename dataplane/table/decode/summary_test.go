package decode_test

import (
	"strings"
	"testing"

	"cohort/dataplane/table/tabletest"
)

func TestSummaryRows_AreSkipped(t *testing.T) {
	t.Parallel()
	c := tabletest.Columns()
	c.ID = ""
	first := "user,item,skill,right,at\n"
	for rows, want := range map[string]int{
		"s1,a,k,1,1\nAverage,a,k,1,2\n":             1,
		"s1,a,k,1,1\nDurchschnitt,,,1,\n":           1,
		"ann,a,k,1,1\nOverall average,a,k,1,\n":     1,
		"s1,a,k,1,1\n,Total,k,1,2\n":                1,
		"ann,a,k,1,1\nMedia,a,k,1,2\n":              2, // Media may be a student's name
		"s1,a,Mean,1,1\ns2,Total,k,1,2\ns3,a,k,1,3": 3,
	} {
		events, stats, err := tabletest.ReadText(t, first+rows, c)
		if err != nil || len(events) != want || len(events)+len(stats.Dropped) != strings.Count(strings.TrimSpace(rows), "\n")+1 {
			t.Errorf("%q: %d events, %s %v", rows, len(events), tabletest.DescribeDrops(stats), err)
		}
	}
	if _, _, err := tabletest.ReadText(t, first+",a,k,1,2\n", c); err == nil || !strings.Contains(err.Error(), "the student is empty") {
		t.Errorf("an answer of nobody: %v", err)
	}
}
