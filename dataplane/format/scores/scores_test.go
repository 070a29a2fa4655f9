package scores_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/format/scores"
	"cohort/dataplane/lake"
)

// erasedStudent is a dataplane.Forgotten with one masked ID.
type erasedStudent string

func (erasedStudent) Has(string) bool { return false }

func (e erasedStudent) FindMasked(mask, masked string) string {
	if mask == "key" && masked == string(e) {
		return "record"
	}
	return ""
}

// encodePart returns a part with two skills for each of the students s0, s1, and so on.
func encodePart(t *testing.T, students int) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := scores.NewWriter(&b, scores.Header{Model: "tutor", Version: 3, At: 86_400_000, Mask: "key"})
	for k := 0; k < students && err == nil; k++ {
		err = w.Write(fmt.Sprint("s", k), []scores.Skill{
			{Name: "add", P: 0.1, Mastery: 0.75, Mastered: "yes", Status: "learned", Answers: 4, LastID: "a9", LastTime: 1500, Done: true, Known: 0.96},
			{Name: "=new", P: scores.None, Mastery: scores.None, Answers: 1, Known: 0.2, Stuck: true},
		})
	}
	if err != nil || w.Flush() != nil {
		t.Fatalf("write part: %v", err)
	}
	return b.Bytes()
}

// readStoredPart returns a part in an earlier format, with the same scores as encodePart for three students.
func readStoredPart(t *testing.T, format int) []byte {
	t.Helper()
	part, err := os.ReadFile(fmt.Sprintf("testdata/format%d.part", format))
	if err != nil {
		t.Fatal(err)
	}
	return part
}

func export(t *testing.T, part []byte, format string) ([]byte, scores.Totals, error) {
	t.Helper()
	blobs := lake.NewMemory()
	hash, err := lake.Write(t.Context(), blobs, part)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	totals, err := scores.Parts{Blobs: blobs, Hashes: []string{hash}, Erased: erasedStudent("s0")}.Export(t.Context(), &b, format)
	return b.Bytes(), totals, err
}

func TestExport_CSVOmitsErasedStudents(t *testing.T) {
	t.Parallel()
	got, totals, err := export(t, encodePart(t, 2), scores.CSV)
	want := strings.Join([]string{
		"student,skill,p,mastery,mastered,answers,last_id,last_time,at,model,version,status,done,known,stuck",
		"s1,add,0.1,0.75,yes,4,a9,1970-01-01T00:00:01.500Z,1970-01-02T00:00:00.000Z,tutor,3,learned,true,0.96,false",
		"s1,'=new,,,,1,,,1970-01-02T00:00:00.000Z,tutor,3,,false,0.2,true\n",
	}, "\n")
	if diff := cmp.Diff(want, string(got)); diff != "" || err != nil || totals.Students != 1 || totals.Rows != 2 {
		t.Errorf("got totals %+v and error %v, want 1 student and 2 rows (-want +got):\n%s", totals, err, diff)
	}
}

func TestExport_ParquetHasRowGroupsAndNulls(t *testing.T) {
	t.Parallel()
	got, _, err := export(t, encodePart(t, 1<<15+2), scores.Parquet)
	if err != nil {
		t.Fatal(err)
	}
	r, err := file.NewParquetReader(bytes.NewReader(got))
	if err != nil || r.NumRowGroups() != 2 || r.NumRows() != 1<<16+2 {
		t.Fatalf("got error %v, want 2 row groups with 65,538 rows", err)
	}
	column, err := r.RowGroup(1).Column(2)
	if err != nil {
		t.Fatal(err)
	}
	p, defined := make([]float64, 2), make([]int16, 2)
	if _, _, err := column.(*file.Float64ColumnChunkReader).ReadBatch(2, p, defined, nil); err != nil || p[0] != 0.1 || defined[1] != 0 {
		t.Errorf("got p %v, definition levels %v and error %v, want 0.1 and null", p, defined, err)
	}
	if column, err = r.RowGroup(0).Column(12); err != nil {
		t.Fatal(err)
	}
	done := make([]bool, 1<<16)
	if _, _, err := column.(*file.BooleanColumnChunkReader).ReadBatch(1<<16, done, make([]int16, 1<<16), nil); err != nil {
		t.Fatal(err)
	}
	for row, got := range done {
		if want := row%2 == 0; got != want {
			t.Fatalf("row %d: got done %t, want %t", row, got, want)
		}
	}
}

func TestExport_RejectsTruncatedPart(t *testing.T) {
	t.Parallel()
	part := encodePart(t, 2)
	for _, size := range []int{0, 10, len(part) - 1} {
		if _, _, err := export(t, part[:size], scores.CSV); err == nil {
			t.Errorf("%d of %d bytes: got no error", size, len(part))
		}
	}
}

func TestExport_KeepsTheColumnsOfStoredParts(t *testing.T) {
	t.Parallel()
	part := readStoredPart(t, scores.FormatWithoutProgress)
	got, _, err := export(t, part, scores.CSV)
	if err != nil || !bytes.Contains(got, []byte(",status\n")) || !bytes.Contains(got, []byte(",learned\n")) {
		t.Errorf("got %q and error %v, want status as the last column", got, err)
	}
	if got, _, err = export(t, part, scores.Parquet); err != nil {
		t.Fatal(err)
	}
	if r, err := file.NewParquetReader(bytes.NewReader(got)); err != nil || r.MetaData().Schema.NumColumns() != 12 {
		t.Errorf("got error %v, want 12 columns", err)
	}
}

func TestRead_DecodesStoredFormats(t *testing.T) {
	t.Parallel()
	for format, status := range map[int]string{1: "", 2: "learned", 3: "learned"} {
		want := []scores.Skill{
			{Name: "add", P: 0.1, Mastery: 0.75, Mastered: "yes", Status: status, Answers: 4, LastID: "a9", LastTime: 1500},
			{Name: "=new", P: scores.None, Mastery: scores.None, Answers: 1},
		}
		students := 0
		err := scores.Read(bytes.NewReader(readStoredPart(t, format)), func(_ scores.Header, student string, got []scores.Skill) error {
			students++
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("format %d, student %s (-want +got):\n%s", format, student, diff)
			}
			return nil
		})
		if err != nil || students != 3 {
			t.Errorf("format %d: got %d students and the error %v, want 3 students", format, students, err)
		}
	}
}
