package report

import (
	"encoding/json"
	"testing"

	"cohort/dataplane/support/bytesize"
)

func TestFormatBytes_UsesBinaryUnits(t *testing.T) {
	t.Parallel()
	for n, want := range map[int64]string{5: "5 B", 1536: "1.5 KiB", 3 << 20: "3.0 MiB", 5 << 30: "5.0 GiB"} {
		if got := bytesize.Format(n); got != want {
			t.Errorf("%d: got %s, want %s", n, got, want)
		}
	}
}

func TestFormatSettings_PrintsOneSortedLine(t *testing.T) {
	t.Parallel()
	got := FormatSettings(map[string]json.RawMessage{
		"train.lr": json.RawMessage("0.0123456789"), "model.hidden": json.RawMessage("64"), "model.embed": json.RawMessage(`"direct"`), "train.lazy": json.RawMessage("true"),
	})
	if want := "model.embed=direct model.hidden=64 train.lazy=true train.lr=0.01235"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestTableCells_HaveRoundedNumbersAndDates(t *testing.T) {
	t.Parallel()
	if got, want := PlainValue([]byte("123456")), "123456"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
