package table_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/tabletest"
)

// newRecordReader returns a reader that appends the records and markers of a log with revisions to a slice.
func newRecordReader(to *[]dataplane.Event, bounds table.Bounds) *table.Reader {
	c := tabletest.ColumnsOf("user", "item", "skill", "grade", "time")
	c.ID = "id"
	c.Updated = "updated"
	c.Correct.Drop = []string{"excused"}
	add := func(e dataplane.Event) error {
		*to = append(*to, e)
		return nil
	}
	r := &table.Reader{Mapper: table.NewMapper(c, mask.New([]byte("key")), bounds), Emit: add, Mark: add}
	r.Reject = func(lake.Reject) error { return nil }
	r.KeepsRecords = true
	return r
}

func scanRecords(t *testing.T, r *table.Reader, text string) error {
	t.Helper()
	return r.Resolve(func(to *table.Reader) error {
		return table.ScanFile(t.Context(), tabletest.TextFile("log.csv", text), to)
	})
}

func TestReader_MarksOnlyExcludedRows(t *testing.T) {
	t.Parallel()
	const start = 1_767_225_600_000_000
	marker := dataplane.Event{
		Student: mask.New([]byte("key")).Mask("ann"), ID: "7", Item: "q", Time: start, Updated: decision.ScaleRevision(2),
		State: decision.Excluded,
	}
	for name, c := range map[string]struct {
		row      string
		isMarked bool
	}{
		"partial credit":    {"7,ann,q,s,0.5,1767225600,2,north", true},
		"dropped grade":     {"7,ann,q,s,excused,1767225600,2,north", true},
		"not graded":        {"7,ann,q,s,Not yet graded,1767225600,2,north", true},
		"filtered column":   {" 7 , ann ,q,s,1,1767225600,2,south", true},
		"filtered skill":    {"7,ann,q,secret,1,1767225600,2,north", true},
		"invalid grade":     {"7,ann,q,s,perhaps,1767225600,2,north", false},
		"invalid revision":  {"7,ann,q,s,0.5,1767225600,soon,north", false},
		"no student":        {"7,,q,s,1,1767225600,2,south", false},
		"outside the range": {"7,ann,q,s,0.5,1767225599,2,north", false},
	} {
		t.Run(name, func(t *testing.T) {
			var got, want []dataplane.Event
			r := newRecordReader(&got, table.Bounds{From: start})
			r.SetFilters([]settings.Filter{{Column: "school", Keep: []string{"north"}}, {Column: "skill", Drop: []string{"secret"}}})
			if err := scanRecords(t, r, "id,user,item,skill,grade,time,updated,school\n"+c.row+"\n"); err != nil {
				t.Fatal(err)
			}
			if c.isMarked {
				want = append(want, marker)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("events (-want +got):\n%s", diff)
			}
		})
	}
}
