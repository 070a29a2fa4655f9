package csv_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/format/csv"
)

func TestReader_FindsSeparatorsAndLineEndsAtAnyOffset(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	var want [][]string
	for n := range 140 {
		for _, row := range [][]string{{strings.Repeat("a", n), "b"}, {"c", "", strings.Repeat("\xac", n)}} { // 0xac is ',' with the highest bit set
			text.WriteString(strings.Join(row, ",") + "\n")
			want = append(want, row)
		}
	}
	if d := cmp.Diff(want, readAll(t, strings.NewReader(text.String()), csv.Standard())); d != "" {
		t.Error(d)
	}
}
