package privacy_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/wire"
)

func TestHideError_CoversReasonsAndAlerts(t *testing.T) {
	t.Parallel()
	const secret = `ada.csv, row 2, column "time": no time`
	for intro, hidden := range map[string]bool{
		"stage import failed: ":                                                     true,
		"job a-1 failed: stage extract failed: ":                                    true,
		"stage extract failed 1 of 3 times, tried again after a pause: ":            true,
		"stage extract of job a-1 failed 1 of 3 times, tried again after a pause: ": true,
		"stage extract lost its worker (drain): ":                                   true,
		"stage data failed: ":                                                       true,
		"stage train failed: ":                                                      false,
	} {
		want := intro + secret
		if hidden {
			want = intro + privacy.HiddenError
		}
		document, _ := json.Marshal([]string{intro + secret, "next"})
		var got []string
		if err := json.Unmarshal(privacy.HideErrorsInJSON(document), &got); err != nil || got[0] != want || got[1] != "next" {
			t.Errorf("in JSON: %q, %v; want %q", got, err, want)
		}
		if got := privacy.HideError(intro + secret); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSplitLog_SeparatesWrappedLinesThatMayNameStudents(t *testing.T) {
	t.Parallel()
	var lines []wire.LogLine
	for k, text := range []string{
		"    (ada.png)", "  9 rows read", "  left out: 1 file, no format that is read ends in .png", "    (ada.png)",
		"  3 students", "  drift compares", "    seed 1",
	} {
		lines = append(lines, wire.LogLine{Seq: uint64(k), Task: "a/validate/0", Text: text})
	}
	if others, naming := privacy.SplitLog(lines); len(others) != 4 || len(naming) != 3 || naming[1].Seq != 2 || naming[2].Seq != 3 {
		t.Errorf("got %v and %v, want lines 0, 2 and 3 apart", others, naming)
	}
}
