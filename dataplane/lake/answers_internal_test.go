package lake

import (
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
)

// studentsOfEveryKind returns the events of n students in canonical order. Some students have answer IDs, some have
// simultaneous answers, and some have an answer with several events.
func studentsOfEveryKind(n int, together bool) (students [][]dataplane.Event) {
	for s := range n {
		var events []dataplane.Event
		for k := range 1 + s%23 {
			x := scatter(100*s + k)
			e := dataplane.Event{
				Student: fmt.Sprintf("%032x", s), Time: 1.7e15 + int64(k/(1+s%2))*1e6, Item: fmt.Sprint(x % 3), Skill: fmt.Sprint(x >> 8 % uint64(2+s)),
				Correct: x>>20%2 == 0, Elapsed: int64(x >> 30 % 3 * 900),
			}
			switch s % 5 {
			case 0:
				e.ID = fmt.Sprint(s, "/", k)
			case 1:
				e.ID = fmt.Sprint(s, "/", k%7)
			case 2:
				e.ID = fmt.Sprintf("%.0d", k/2) // the first events have no ID
			}
			if together {
				e.Together = fmt.Sprint(k / 3)
			}
			events = append(events, e)
		}
		students = append(students, events)
	}
	return students
}

func TestHistoryBuilder_BatchesGiveTheSameHistoriesAsEvents(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		together bool
		cut      *Cut
		layout   []parquet.WriterProperty
	}{
		"one batch":   {},
		"submissions": {together: true},
		"cut":         {cut: &Cut{At: 1.7e15 + 4e6}},
		"row groups":  {cut: &Cut{At: 1.7e15 + 9e6}, layout: []parquet.WriterProperty{parquet.WithMaxRowGroupLength(100)}},
		"plain pages": {layout: []parquet.WriterProperty{parquet.WithDictionaryPageSizeLimit(100), parquet.WithDataPageSize(100)}},
	} {
		students := studentsOfEveryKind(300, c.together)
		var got, want []dataplane.Answered
		general := historyBuilder{multiSkill: Repeat}
		for _, events := range students {
			events = slices.DeleteFunc(slices.Clone(events), func(e dataplane.Event) bool { return c.cut.Excludes(e.Time) })
			want = append(want, cloneHistory(general.build(events)))
		}
		rows := slices.Concat(students...)
		data, err := encodeWithLibrary(rows, true, c.layout...)
		if err != nil {
			t.Fatal(err)
		}
		fast := historyBuilder{multiSkill: Repeat, cut: c.cut, visit: func(h *dataplane.Answered) error { got = append(got, cloneHistory(h)); return nil }}
		if err := eachBatch(data, int64(len(rows)), fast.addBatch); err != nil {
			t.Fatal(err)
		}
		if err := fast.endStudent(); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff([]any{want, general.skills.All(), general.items.All()}, []any{got, fast.skills.All(), fast.items.All()}); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}
