package timeparse_test

import (
	"testing"

	"cohort/dataplane/table/tabletest"
)

func TestTime_ParsesToExactMicroseconds(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int64{
		"0": 0, "-2": -2_000_000, "1.5": 1_500_000, "-1.000001": -1_000_001, "1.1234567": 1_123_456, "1445553393833": 1445553393_833_000,
		"1970-01-01 00:00:01": 1_000_000, "1970-01-01T00:00:01Z": 1_000_000, "1970-01-02": 86_400_000_000, "1970-01-01T01:00:00+01:00": 0,
	} {
		got, _, err := tabletest.ReadText(t, tabletest.Header+"1,u,i,k,1,"+text+"\n", tabletest.Columns())
		if err != nil || got[0].Time != want {
			t.Errorf("%s is %v, %v; want %d", text, got, err, want)
		}
	}
}
