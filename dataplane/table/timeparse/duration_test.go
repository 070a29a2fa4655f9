package timeparse_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane/table/tabletest"
)

func TestDuration_ParsesISOAndClockNotation(t *testing.T) {
	t.Parallel()
	c := tabletest.Columns()
	c.ID, c.Elapsed = "", "id"
	for text, want := range map[string]int64{
		"PT1M3.5S": 63_500, "PT16,25S": 16_250, "P0DT0H0M3S": 3000, "PT2H": 7_200_000, "-PT3S": 0, "P99D": 0,
		"0 days 00:01:03.500000": 63_500, "00:01:03.5": 63_500, "1:00:00": 3_600_000, "1500": 1500,
	} {
		got, _, err := tabletest.ReadText(t, tabletest.Header+fmt.Sprintf("%q,u,i,k,1,1\n", text), c)
		if err != nil || got[0].Elapsed != want {
			t.Errorf("%s: %+v, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"P", "PT", "P1M", "P1Y", "PT3", "12:30", "T3S"} {
		if _, _, err := tabletest.ReadText(t, tabletest.Header+text+",u,i,k,1,1\n", c); err == nil || !strings.Contains(err.Error(), "response time") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
