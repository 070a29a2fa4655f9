package systemtest

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/logtest"
)

// logOfPandas returns a log with the given number of rows in two formats, as pandas would write them: Parquet (with row
// groups, dictionaries and snappy) and CSV.
func logOfPandas(t *testing.T, rows int) (asParquet, asCSV []byte) {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "student", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "item", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "skill", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "correct", Type: arrow.FixedWidthTypes.Boolean, Nullable: true},
		{Name: "time", Type: &arrow.TimestampType{Unit: arrow.Microsecond}, Nullable: true},
	}, nil)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	r, text := rand.New(rand.NewPCG(1, 2)), bytes.NewBufferString("student,item,skill,correct,time\n")
	for k := range rows {
		student, item, skill, right := fmt.Sprintf("s%d", k%60), fmt.Sprintf("item %d", r.IntN(500)), fmt.Sprintf("skill %d", r.IntN(9)), r.IntN(3) > 0
		at := time.Date(2026, 3, 1, 0, 0, 0, k*1000, time.UTC).Add(time.Duration(k) * time.Minute)
		b.Field(0).(*array.StringBuilder).Append(student)
		b.Field(1).(*array.StringBuilder).Append(item)
		b.Field(2).(*array.StringBuilder).Append(skill)
		b.Field(3).(*array.BooleanBuilder).Append(right)
		b.Field(4).(*array.TimestampBuilder).Append(arrow.Timestamp(at.UnixMicro()))
		fmt.Fprintf(text, "%s,%s,%s,%t,%s\n", student, item, skill, right, at.Format("2006-01-02 15:04:05.000000"))
	}
	record := b.NewRecord()
	defer record.Release()
	return logtest.RecordBytes(t, record, parquet.WithMaxRowGroupLength(int64(rows/2+1))), text.Bytes()
}

// packed returns data in a gzip file, and in a zip archive.
func packed(t *testing.T, name string, data []byte) (inGzip, inZip []byte) {
	t.Helper()
	var g, z bytes.Buffer
	w, archive := gzip.NewWriter(&g), zip.NewWriter(&z)
	_, err := w.Write(data)
	if err == nil {
		err = w.Close()
	}
	f, failed := archive.Create(name)
	if failed == nil {
		_, failed = f.Write(data)
	}
	if failed == nil {
		failed = archive.Close()
	}
	if err != nil || failed != nil {
		t.Fatal(err, failed)
	}
	return g.Bytes(), z.Bytes()
}

// datasetOf returns the ID of the dataset that a stage produced.
func datasetOf(j wire.JobView, stage string) string {
	for _, s := range j.Stages {
		if s.Name == stage {
			return s.Outputs["dataset"]
		}
	}
	return ""
}

func TestParquet_GivesSameDatasetAsCSVOnEveryImportPath(t *testing.T) {
	long(t)
	t.Parallel()
	url := startCluster(t, 1).URL()
	dir := t.TempDir()
	file := func(name string, data []byte) string {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	asParquet, asCSV := logOfPandas(t, 12_000)
	if len(asParquet) < 100_000 {
		t.Fatalf("%d bytes are too few", len(asParquet))
	}
	inGzip, inZip := packed(t, "log.parquet", asParquet)
	want := ""
	for _, path := range []string{
		file("log.csv", asCSV), file("log.parquet", asParquet), file("log.parquet.gz", inGzip), file("log.zip", inZip), filepath.Dir(file("lake/log.parquet", asParquet)),
	} {
		o := cohort(t, "", nil, "data", "import", path, "--name", "log", "-o", "json", "--addr", url)
		o.expect(t, 0, "")
		id := datasetOf(final(t, o), "import")
		if want == "" {
			want = id
		}
		if id != want || id == "" {
			t.Errorf("%s gives data set %q, CSV %q", filepath.Base(path), id, want)
		}
	}
	columns := "columns: {student: student, item: item, skill: skill, correct: correct, time: time}"
	for name, job := range map[string]string{
		"import":  fmt.Sprintf("data: {events: %q, %s}", filepath.Join(dir, "log.parquet"), columns),
		"extract": fmt.Sprintf("kind: pipeline\nsource: {kind: lake, lake: {url: %q}}\ndata: {%s}", filepath.Join(dir, "lake"), columns),
	} {
		text := "name: log\n" + job + "\nsplit: {test: 0.3, valid: 0.3, seed: 1}\nmodel: {embed: 4, hidden: 4}\ntrain: {workers: 1, epochs: 1}\n"
		o := cohort(t, text, nil, "job", "run", "-", "-o", "json", "--addr", url)
		o.expect(t, 0, "")
		if id := datasetOf(final(t, o), name); id != want {
			t.Errorf("stage %s gives data set %q, the import of CSV %q", name, id, want)
		}
	}
}
