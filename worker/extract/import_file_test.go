package extract

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

// A space after the student does not affect the result, but keeps a row from being read by column.
func TestImport_ColumnsGiveTheSameResultAsRows(t *testing.T) {
	t.Parallel()
	for _, last := range []string{"2026-01-07 10:00:00", "1970-01-01 00:03:10"} {
		var results [2]wire.ImportResult
		for n, space := range []string{" ", ""} {
			var log strings.Builder
			log.WriteString("user,problem,skill,correct,time\n")
			for k := range 3000 {
				fmt.Fprintf(&log, "u%d%s,p%d,s%d,%d,2026-01-05 10:%02d:%02d\n", k%70, space, k%11, k%3, k%5%2, k/60, k%60)
			}
			fmt.Fprintf(&log, "ann%s,p1,s1,1,%s\n", space, last)
			var err error
			if results[n], err = newStageRunner(t).importIn2026(log.String()); err != nil {
				t.Fatal(err)
			}
		}
		if d := cmp.Diff(results[0], results[1]); d != "" {
			t.Errorf("last time %s: -rows +columns:\n%s", last, d)
		}
	}
}
