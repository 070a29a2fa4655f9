package decode_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/table/tabletest"
)

func TestText_StrayQuoteOrLongCellAffectsOnlyItsRow(t *testing.T) {
	t.Parallel()
	quoted := func(cells ...string) string { return `"` + strings.Join(cells, "\"\t\"") + "\"\n" }
	text := quoted("id", "user", "item", "skill", "right", "at", "text")
	for k, cell := range []string{"x", `a 15" screen`, "y", strings.Repeat("QUJD", dataplane.MaxLine/3), "z", "two\nlines"} {
		text += quoted(fmt.Sprint(k), "u", "i", "k", "1", fmt.Sprint(k), cell)
	}
	_, _, err := tabletest.ReadText(t, text, tabletest.Columns())
	if err == nil || !strings.Contains(err.Error(), "row 5: a line of more than 1048576 bytes") {
		t.Fatalf("%v", err)
	}
	text = strings.Replace(text, strings.Repeat("QUJD", dataplane.MaxLine/3), "short", 1)
	if events, _, err := tabletest.ReadText(t, text, tabletest.Columns()); err != nil || len(events) != 6 || tabletest.DescribeSkills(events) != strings.Repeat(`"k"`, 6) {
		t.Errorf("%d events, %s, %v", len(events), tabletest.DescribeSkills(events), err)
	}
}

func FuzzReadCSV(f *testing.F) {
	f.Add([]byte(tabletest.Header + "1,u,i,k,1,1\n"))
	f.Add([]byte("\uFEFF" + tabletest.Header + "1,\"u\nv\",i,k,0,2015-10-22\n"))
	f.Add([]byte("\x1f\x8b\x08\x00"))
	f.Add([]byte("\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		events, stats, err := tabletest.ReadText(t, string(data), tabletest.Columns())
		if int64(len(events)) != stats.Kept {
			t.Fatalf("%d events, %d kept", len(events), stats.Kept)
		}
		if err != nil && strings.Count(err.Error(), "\n") > 0 {
			t.Errorf("an error of several lines: %q", err)
		}
	})
}
