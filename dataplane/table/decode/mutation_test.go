package decode_test

import (
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/dataplane/table/tabletest"
)

// A corrupt JSON document, time or score must produce either answers or an input error. rapid prints the seed of a
// failure.
func TestScanFile_MutatedInputGivesAnswersOrInputError(t *testing.T) {
	t.Parallel()
	samples := []string{
		`{"meta":{"n":[1,2]},"data":{"items":` + rowList + `},"more":null}`,
		"user,skill,correct,time\nann,a,1 / 2,2026/01/19 1:05:10 PM EST\nbo,a,-- / 1,2026-01-19T10:00:00+01:00[Europe/Berlin]\n",
		"user,skill,correct,time\nann,a,1,Mon Jan 19 2026 13:05:10 GMT+0100 (Central European Standard Time)\nbo,a,0,639092484000000000\n",
	}
	rapid.Check(t, func(r *rapid.T) {
		text := []byte(rapid.SampledFrom(samples).Draw(r, "sample"))
		for range rapid.IntRange(1, 4).Draw(r, "edits") {
			from := rapid.IntRange(0, len(text)).Draw(r, "from")
			to := min(from+rapid.IntRange(0, 8).Draw(r, "length"), len(text))
			text = slices.Replace(text, from, to, rapid.SliceOfN(rapid.SampledFrom([]byte("{}[]()\",:/\\ \n-+09Z\xff")), 0, 3).Draw(r, "with")...)
		}
		_, err := tabletest.ScanAnswers(t, tabletest.TextFile("log", string(text)), tabletest.ColumnsOf("user", "", "skill", "correct", "time"))
		if _, isInput := errors.AsType[*dataplane.InputError](err); err != nil && !isInput {
			r.Fatalf("%q: got error %v, want an input error", text, err)
		}
	})
}
