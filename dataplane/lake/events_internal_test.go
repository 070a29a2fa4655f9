package lake

import (
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/parquet"

	"cohort/dataplane"
)

func TestEvents_AddColumnsEqualsAdd(t *testing.T) {
	t.Parallel()
	for _, optional := range []bool{false, true} {
		rows, columns := NewEvents(), NewEvents()
		var c EventColumns
		for k := range 1000 {
			x := scatter(k)
			e := dataplane.Event{Student: fmt.Sprintf("%032x", x%40), Time: int64(x >> 8 % 500), Skill: fmt.Sprint(x >> 20 % 7), Correct: x>>30%2 == 0}
			if optional {
				e.Item, e.ID, e.Elapsed, e.Order = fmt.Sprint("the item ", k%9), fmt.Sprint(k), int64(k%3), int64(k%5)
				c.Item, c.ID, c.Elapsed, c.Order = append(c.Item, e.Item), append(c.ID, e.ID), append(c.Elapsed, e.Elapsed), append(c.Order, e.Order)
			}
			c.Student, c.Number = append(c.Student, e.Student), append(c.Number, uint32(x%40*3))
			c.Time, c.Skill, c.Correct = append(c.Time, e.Time), append(c.Skill, e.Skill), append(c.Correct, e.Correct)
			err := rows.Add(e)
			switch {
			case err == nil && k%10 == 0: // a single event between two sets of columns
				err, c = columns.Add(e), EventColumns{}
			case err == nil && k%10 == 9:
				err, c = columns.AddColumns(&c), EventColumns{}
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		_, want, err := WriteDataset(t.Context(), NewMemory(), rows, "mask")
		if err != nil {
			t.Fatal(err)
		}
		if _, got, err := WriteDataset(t.Context(), NewMemory(), columns, "mask"); err != nil || got != want {
			t.Errorf("optional columns %v: got dataset %s and error %v, want %s", optional, got, err, want)
		}
	}
}

func TestPartWriter_WritesSimpleStudentsAsTheLibraryDoes(t *testing.T) {
	t.Parallel()
	events := NewEvents()
	var rows []dataplane.Event
	var right int64
	for s := 0; len(rows) < 5*checkRows; s++ {
		student := fmt.Sprintf("%032x", s)
		for k := 0; dataplane.StudentShard(student, dataplane.Parts) == 0 && k <= s*s%1500; k++ {
			x := scatter(len(rows))
			e := dataplane.Event{Student: student, Time: int64(k), Item: fmt.Sprint(x % 50), Skill: fmt.Sprint(x >> 8 % 5), Correct: x>>16%2 == 0, Elapsed: int64(x >> 24 % 3)}
			if s%3 == 0 && k == 5 {
				e.ID = "not simple"
			}
			rows, right = append(rows, e), right+int64(boolToBit(e.Correct))
		}
	}
	events.BeginFile()
	for _, e := range slices.Backward(rows) {
		if err := events.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	items, skills := events.names()
	w, found := newPartWriter(events, items, skills), Found{}
	w.file.groupRows = 3*checkRows + 5
	got, err := w.encode(0, &Part{}, &found)
	if err != nil {
		t.Fatal(err)
	}
	want, err := encodeWithLibrary(rows, true, parquet.WithMaxRowGroupLength(int64(w.file.groupRows)))
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %d bytes, want the library's %d bytes; error %v", len(got), len(want), err)
	}
	if want := (Counts{Answers: int64(len(rows)), Right: right}); found.Counts != want {
		t.Errorf("got %+v, want %+v", found.Counts, want)
	}
}
