package table_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
)

func TestReader_DropsUnusableRowsOutOfBounds(t *testing.T) {
	from := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	bounds := table.Bounds{From: from.UnixMicro(), To: from.AddDate(0, 0, 1).UnixMicro()}
	var rejectDays []int64
	r := &table.Reader{
		Mapper:        table.NewMapper(logtest.Columns(), mask.New(nil), bounds),
		DatesUnusable: true,
		Emit:          func(dataplane.Event) error { return nil },
		Reject: func(j lake.Reject) error {
			rejectDays = append(rejectDays, j.Day)
			return nil
		},
	}
	for _, at := range []string{"2026-03-01 23:59:59", "2026-03-02 00:00:00", "2026-03-03 00:00:00", "soon"} {
		for _, row := range []struct{ student, skill, correct string }{{"ann", "", "1"}, {"ann", "k", "maybe"}, {"", "k", "1"}} {
			v := schema.Values{schema.FieldStudent: row.student, schema.FieldSkill: row.skill, schema.FieldCorrect: row.correct}
			v[schema.FieldTime] = at
			if err := r.Row(func() string { return "" }, &v); err != nil {
				t.Fatal(err)
			}
		}
	}
	day := from.Unix() / 86400
	want := table.Stats{
		Rows: 12, Rejected: 4, UnusableByDay: map[int64]int64{day: 3},
		Dropped: []table.Drop{{Reason: "at is outside from and to", Rows: 6}, {Reason: "skill is empty", Rows: 2}},
	}
	if diff := cmp.Diff(want, r.Stats, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("counts (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]int64{day, day, 0, 0}, rejectDays); diff != "" {
		t.Errorf("days of the rejects (-want +got):\n%s", diff)
	}
}
