package export_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/export"
	"cohort/dataplane/lake"
)

const march = 1_772_445_600_000_000 // 2026-03-02T10:00:00Z

type erasedStudent string

func (erasedStudent) Has(string) bool { return false }

func (e erasedStudent) FindMasked(mask, masked string) string {
	if mask == "key" && masked == string(e) {
		return "record"
	}
	return ""
}

func studentID(k int) string { return fmt.Sprintf("%032x", k) }

func checkError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func storeAnswers(t *testing.T, all []dataplane.Event) *export.Answers {
	t.Helper()
	events := lake.NewEvents()
	events.Groups = []string{"school"}
	for _, e := range all {
		checkError(t, events.Add(e))
	}
	blobs := lake.NewMemory()
	manifest, _, err := lake.WriteDataset(t.Context(), blobs, events, "key")
	checkError(t, err)
	return &export.Answers{Blobs: blobs, Dataset: manifest}
}

// exportLines returns the lines of a CSV export without student 2. It abbreviates student 1 to S.
func exportLines(t *testing.T, table export.Table) []string {
	t.Helper()
	var out bytes.Buffer
	checkError(t, export.Write(t.Context(), &out, table, export.CSV, erasedStudent(studentID(2))))
	text := strings.ReplaceAll(out.String(), studentID(1), "S")
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n")
}

func TestAnswers_HaveOneRowPerAnswer(t *testing.T) {
	t.Parallel()
	s := studentID(1)
	answers := storeAnswers(t, []dataplane.Event{
		{Student: s, Time: 7, Item: "=q1", Skill: "a+b", Groups: "@north"},
		{Student: s, Time: march, ID: "1", Item: "q,2", Skill: "10", Correct: true, Elapsed: 1500},
		{Student: s, Time: march, ID: "1", Item: "q,2", Skill: "9", Correct: true, Elapsed: 1500},
		{Student: s, Time: march, ID: "2", Item: "q3", Skill: "9", FirstTry: true, Options: 4},
		{Student: s, Time: march + 1, Skill: "9"},
		{Student: studentID(2), Time: march, Skill: "erased"},
	})
	const header = "student,position,time,id,item,skill,skills,correct,elapsed_ms,together,first_try,options"
	if got := exportLines(t, answers); got[0] != header || strings.Contains(got[1], "north") {
		t.Errorf("got %q, want neither a split nor groups", got)
	}

	answers.Groups = true
	answers.Split = &export.Split{PartOf: func(string) string { return "valid" }, Cut: &lake.Cut{At: march}}
	want := []string{
		header + ",split,group_school",
		`S,1,,,'=q1,a+b,"[""a+b""]",0,,0,0,,valid,'@north`,
		`S,2,2026-03-02T10:00:00.000000Z,1,"q,2",9+10,"[""10"",""9""]",1,1500,0,0,,valid,`,
		`S,3,2026-03-02T10:00:00.000000Z,2,q3,9,"[""9""]",0,,1,1,4,valid,`,
		`S,4,2026-03-02T10:00:00.000001Z,,,9,"[""9""]",0,,0,0,,test,`,
	}
	if diff := cmp.Diff(want, exportLines(t, answers)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// storeManyAnswers stores enough answers that histories cross the reader's batches. Every third student's answers have two skills.
func storeManyAnswers(t *testing.T) (table *export.Answers, answers int) {
	t.Helper()
	var events []dataplane.Event
	for student := 3; student < 100; student++ {
		for k := range 31 * student {
			e := dataplane.Event{Student: studentID(student), Time: march + int64(k), Item: "q", Skill: "a"}
			events = append(events, e)
			answers++
			if student%3 == 0 {
				e.Skill = "b"
				events = append(events, e)
			}
		}
	}
	return storeAnswers(t, events), answers
}

func TestAnswers_StayInOrderAcrossBatches(t *testing.T) {
	t.Parallel()
	table, answers := storeManyAnswers(t)
	rows := exportLines(t, table)[1:]
	if len(rows) != answers {
		t.Fatalf("got %d rows, want %d", len(rows), answers)
	}
	seen := map[string]int{}
	for _, row := range rows {
		student, rest, _ := strings.Cut(row, ",")
		want := fmt.Sprintf("%d,2026-03-02T10:00:00.%06dZ,", seen[student]+1, seen[student])
		if !strings.HasPrefix(rest, want) {
			t.Fatalf("got the row %q, want it to continue with %q", row, want)
		}
		seen[student]++
	}
}

// cancellingWriter cancels a context when it receives the first bytes.
type cancellingWriter struct{ cancel func() }

func (w cancellingWriter) Write(b []byte) (int, error) {
	w.cancel()
	return len(b), nil
}

func TestWrite_StreamsAndReportsInterruptions(t *testing.T) {
	t.Parallel()
	table, _ := storeManyAnswers(t)
	for _, format := range []string{export.CSV, export.Parquet} {
		ctx, cancel := context.WithCancel(t.Context())
		if err := export.Write(ctx, cancellingWriter{cancel}, table, format, nil); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: got %v, want the export to send rows early, and to stop", format, err)
		}
		r, w := io.Pipe()
		checkError(t, r.Close())
		if err := export.Write(t.Context(), w, table, format, nil); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("%s: got %v, want the writer's error", format, err)
		}
	}
}

func TestFeatures_OmitErasedStudents(t *testing.T) {
	t.Parallel()
	rows := &dataplane.Table{Columns: []dataplane.Column{
		{Name: "student", Kind: dataplane.KindText, Texts: []string{studentID(2), studentID(2), studentID(1), studentID(1)}},
		{Name: "last_time", Kind: dataplane.KindInt, Ints: []int64{1, 1, march, 12}},
		{Name: "right", Kind: dataplane.KindInt, Ints: []int64{1, 1, 0, -1}},
		{Name: "accuracy", Kind: dataplane.KindFloat, Floats: []float64{1, 1, math.NaN(), -0.25}},
	}}
	blobs := lake.NewMemory()
	set := &lake.FeatureSet{Mask: "key"}
	checkError(t, set.NewTable("skills", []string{"student"}, rows).Write(t.Context(), blobs, rows))
	table, err := export.FindFeatures(blobs, set, "skills")
	checkError(t, err)
	want := []string{"student,last_time,right,accuracy", "S,2026-03-02T10:00:00.000000Z,0,", "S,,-1,-0.25"}
	if diff := cmp.Diff(want, exportLines(t, table)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
