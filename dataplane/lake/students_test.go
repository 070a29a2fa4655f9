package lake_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// storeStudents stores a dataset whose students are all in part 0. counts has each student's number of events.
func storeStudents(t *testing.T, b lake.Blobs, counts ...int) *lake.Manifest {
	t.Helper()
	students := studentsInParts(len(counts), 1)
	slices.Sort(students)
	all := lake.NewEvents()
	for s, count := range counts {
		for k := range count {
			add(t, all, dataplane.Event{Student: students[s], Time: int64(k), Skill: "k"})
		}
	}
	m, _ := writeWhole(t, b, all)
	return m
}

func openFirstPart(t *testing.T, b lake.Blobs, m *lake.Manifest) *lake.PartReader {
	t.Helper()
	r := m.OpenPart(t.Context(), b, 0)
	t.Cleanup(r.Close)
	return r
}

func TestPairStudents_VisitsEachStudentOnceUntilAnError(t *testing.T) {
	t.Parallel()
	b := lake.NewMemory()
	left := storeStudents(t, b, 1, 0, 20_000, 4) // the third student fills several batches
	right := storeStudents(t, b, 0, 2, 3, 0)
	missing := storeStudents(t, lake.NewMemory(), 5)
	stopped := errors.New("stopped")
	for name, c := range map[string]struct {
		a, b              *lake.Manifest
		visitErr, wantErr error
		want              []string
	}{
		"two datasets":     {a: left, b: right, want: []string{"1/0", "0/2", "20000/3", "4/0"}},
		"no first dataset": {b: right, want: []string{"0/2", "0/3"}},
		"no first file":    {a: missing, b: right, wantErr: lake.ErrNotFound},
		"no second file":   {a: left, b: missing, wantErr: lake.ErrNotFound},
		"a failed visit":   {a: left, b: right, visitErr: stopped, wantErr: stopped, want: []string{"1/0"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got []string
			err := lake.PairStudents(openFirstPart(t, b, c.a), openFirstPart(t, b, c.b), func(inA, inB []dataplane.Event) error {
				got = append(got, fmt.Sprint(len(inA), "/", len(inB)))
				return c.visitErr
			})
			if !errors.Is(err, c.wantErr) {
				t.Errorf("error = %v, want %v", err, c.wantErr)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("numbers of events = %v, want %v", got, c.want)
			}
		})
	}
}

func TestPartReader_MayBeClosedEarly(t *testing.T) {
	t.Parallel()
	b := lake.NewMemory()
	m := storeStudents(t, b, 1, 2, 3)
	for students := range 4 {
		r := openFirstPart(t, b, m)
		for range students {
			r.Next()
		}
		r.Close()
		if got := r.Next(); got != nil {
			t.Errorf("closed after %d students: Next() = %v, want nil", students, got)
		}
		if err := r.Err(); err != nil {
			t.Errorf("closed after %d students: Err() = %v, want nil", students, err)
		}
	}
}
