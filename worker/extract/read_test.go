package extract

import (
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/stagekind"
)

// uploadOf returns a log that is long enough for the reader's fast path. Only its last row belongs to the student "late". extra is
// appended to each student's ID, where a space makes the reader convert the rows one by one.
func uploadOf(extra string) string {
	var text strings.Builder
	text.WriteString("user,problem,skill,correct,time\n")
	for k := range 3000 {
		fmt.Fprintf(&text, "s%d%s,p%d,k%d,%d,%d\n", k%2, extra, k%11, k%3, k%5%2, k+1)
	}
	return text.String() + "late" + extra + ",p1,k1,1,5000\n"
}

func TestExtract_GivesOneDatasetForPlainAndOtherRows(t *testing.T) {
	t.Parallel()
	extract := func(upload string) string {
		b := newStageRunner(t)
		r, err := b.run(stagekind.Extract, importSettings(), map[string]string{"events": b.put(upload)})
		if err != nil {
			t.Fatal(err)
		}
		return r.Outputs["dataset"]
	}
	got := extract(uploadOf(""))
	if want := extract(uploadOf(" ")); got != want || got == "" {
		t.Errorf("dataset = %q, want %q", got, want)
	}
}

func TestExtract_FindsAPlainRowWithoutFold(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	inputs := map[string]string{"events": b.put(uploadOf("")), "folds": b.put("user,fold\ns0,1\ns1,2\n")}
	_, err := b.run(stagekind.Extract, importSettings(), inputs)
	if want := "row 3002"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error = %v, want an error about %s", err, want)
	}
}
