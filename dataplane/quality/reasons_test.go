package quality_test

import (
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/quality"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// The test spells no reason, so it fails if the reader and the checks disagree about the wording.
func TestCheck_RecognizesTheReadersReasonsForEmptyCells(t *testing.T) {
	t.Parallel()
	for column, row := range map[string]string{
		"skill": "e,ann,q1,,1,2024-03-05T10:00:00Z\n",
		"user":  "e,,q1,add,1,2024-03-05T10:00:00Z\n",
		"right": "e,ann,q1,add,,2024-03-05T10:00:00Z\n",
		"at":    "e,ann,q1,add,1,\n",
	} {
		t.Run(column, func(t *testing.T) {
			t.Parallel()
			const emptyRows, validRows = 30, 70
			stats, rejects := readInvalidRows(t, strings.Repeat(row, emptyRows))
			in := input(validRows)
			in.Counts.Rows += stats.Rows
			in.Counts.Rejected = stats.Rejected
			names := schema.NamesOf(tabletest.Columns())
			extraction := lake.Extraction{Columns: names[:], Rejected: stats.Rejected}
			for _, d := range stats.Dropped {
				in.Counts.Dropped = append(in.Counts.Dropped, quality.Drop{Reason: d.Reason, Rows: d.Rows})
				extraction.Dropped = append(extraction.Dropped, lake.Count{Reason: d.Reason, Rows: d.Rows})
			}
			report, _ := run(t, in, log(validRows), rejects...)
			if got := gate(t, report, "nulls"); got.Status != quality.Failed {
				t.Errorf("the gate nulls has the status %q, want %q: %s", got.Status, quality.Failed, got.Text)
			}
			if got := quality.CountUnusable(&extraction); got != emptyRows {
				t.Errorf("CountUnusable = %d, want %d", got, emptyRows)
			}
		})
	}
}

func readInvalidRows(t *testing.T, rows string) (stats table.Stats, rejects []lake.Reject) {
	t.Helper()
	reader := &table.Reader{
		Mapper: table.NewMapper(tabletest.Columns(), mask.New([]byte("key")), table.Bounds{}),
		Emit:   func(dataplane.Event) error { return nil },
		Reject: func(r lake.Reject) error {
			rejects = append(rejects, r)
			return nil
		},
	}
	if err := table.ScanFile(t.Context(), tabletest.TextFile("log.csv", tabletest.Header+rows), reader); err != nil {
		t.Fatal(err)
	}
	return reader.Stats, rejects
}
