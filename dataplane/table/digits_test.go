package table_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/tabletest"
)

// A space around a value does not affect the result, but it disables the digits-only fast path for the batch.
func TestScanFile_DigitsOnlyFastPathMatchesGeneralPath(t *testing.T) {
	t.Parallel()
	type result struct {
		Events  []dataplane.Event
		Rejects []lake.Reject
		Stats   table.Stats
		Err     string
	}
	cell := rapid.SampledFrom([]string{"", "0", "1", "1", "1", "2", "007", "12345678901234567890"})
	rapid.Check(t, func(rt *rapid.T) {
		var rows strings.Builder
		for _, cells := range rapid.SliceOf(rapid.SliceOfN(cell, 6, 6)).Draw(rt, "rows") {
			fmt.Fprintln(&rows, strings.Join(cells, ","))
		}
		c := tabletest.Columns()
		c.Missing = rapid.SampledFrom([][]string{nil, nil, {"2"}}).Draw(rt, "missing")
		scan := func(first string) (r result) {
			to := &table.Reader{
				Mapper: table.NewMapper(c, mask.New([]byte("key")), table.Bounds{}),
				Emit:   func(e dataplane.Event) error { r.Events = append(r.Events, e); return nil },
				Reject: func(j lake.Reject) error { r.Rejects = append(r.Rejects, j); return nil },
			}
			r.Err = fmt.Sprint(table.ScanFile(t.Context(), tabletest.TextFile("log.csv", tabletest.Header+first+rows.String()), to))
			r.Stats = to.Stats
			return r
		}
		if d := cmp.Diff(scan("1, 1,1,1,1,1\n"), scan("1,1,1,1,1,1\n")); d != "" {
			rt.Fatalf("-with a space +only digits:\n%s", d)
		}
	})
}
