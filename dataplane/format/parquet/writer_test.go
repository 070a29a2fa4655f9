package parquet_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	arrowparquet "github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/format/parquet"
	"cohort/dataplane/support/seedtest"
)

// addNumber adds a value of the given type that is derived from n, and returns it as text.
func addNumber(b *parquet.Buffer, kind parquet.Type, n int, valid bool) string {
	text := fmt.Sprint(n)
	switch kind {
	case parquet.Text:
		b.AddText(text, valid)
	case parquet.Float64:
		b.AddFloat64(float64(n), valid)
	case parquet.Int32:
		b.AddInt32(int32(n), valid)
	case parquet.Int64, parquet.Timestamp, parquet.TimestampMicros:
		b.AddInt64(int64(n), valid)
	case parquet.Bool:
		b.AddBool(n%2 == 0, valid)
		text = fmt.Sprint(n%2 == 0)
	}
	if !valid {
		return "null"
	}
	return text
}

// appendCells reads a column chunk with the Arrow library, if its values have the type T.
func appendCells[T any](t *testing.T, cells []string, chunk file.ColumnChunkReader) []string {
	t.Helper()
	r, ok := chunk.(interface {
		ReadBatch(int64, []T, []int16, []int16) (int64, int, error)
	})
	for ok && chunk.HasNext() {
		value := make([]T, 1)
		_, n, err := r.ReadBatch(1, value, make([]int16, 1), nil)
		switch {
		case err != nil:
			t.Fatal(err)
		case n == 0:
			cells = append(cells, "null")
		default:
			cells = append(cells, fmt.Sprint(value[0]))
		}
	}
	return cells
}

func readOnlyColumn(t *testing.T, data []byte) (cells []string) {
	t.Helper()
	f, err := file.NewParquetReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	for k := range f.NumRowGroups() {
		chunk, err := f.RowGroup(k).Column(0)
		if err != nil {
			t.Fatal(err)
		}
		cells = appendCells[arrowparquet.ByteArray](t, cells, chunk)
		cells = appendCells[float64](t, cells, chunk)
		cells = appendCells[int32](t, cells, chunk)
		cells = appendCells[int64](t, cells, chunk)
		cells = appendCells[bool](t, cells, chunk)
	}
	return cells
}

func TestWriter_IsReadByTheArrowLibrary(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(uint64(seedtest.Seed(t)), 0))
	for k := range 140 {
		field := parquet.Field{Name: "c", Type: parquet.Type(k % 7), Required: k%5 == 0, Distinct: k%2 == 0}
		var out bytes.Buffer
		w, err := parquet.NewWriter(&out, []parquet.Field{field})
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		for range random.IntN(4) {
			distinct := 1 << random.IntN(11)
			nulls := []float64{0, 0.02, 0.5, 1}[random.IntN(4)]
			for range random.IntN(1200) {
				valid := field.Required || random.Float64() >= nulls
				want = append(want, addNumber(&w.Columns[0], field.Type, random.IntN(distinct)-1, valid))
			}
			if err := w.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, readOnlyColumn(t, out.Bytes())); diff != "" {
			t.Fatalf("%+v (-want +got):\n%s", field, diff)
		}
	}
}

func TestWriter_MarksTheRootAsRequired(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	w, err := parquet.NewWriter(&out, []parquet.Field{{Name: "skill", Type: parquet.Text}})
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	r, err := file.NewParquetReader(bytes.NewReader(out.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	if got := r.MetaData().Schema.Root().RepetitionType(); got != arrowparquet.Repetitions.Required {
		t.Errorf("repetition = %v, want required", got)
	}
}

// The library stops using a dictionary that exceeds 1 MiB, in the middle of the column.
func TestWriter_KeepsValuesThatOutgrowTheDictionary(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	w, err := parquet.NewWriter(&out, []parquet.Field{{Name: "student"}})
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for k := range 40_000 {
		text := fmt.Sprintf("%080d", k/2)
		valid := k%7 != 0
		w.Columns[0].AddText(text, valid)
		if !valid {
			text = "null"
		}
		want = append(want, text)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, readOnlyColumn(t, out.Bytes())); diff != "" {
		t.Errorf("cells (-want +got):\n%s", diff)
	}
}

func TestWriter_ReturnsTheErrorOfItsOutput(t *testing.T) {
	t.Parallel()
	reader, pipe := io.Pipe()
	if err := reader.Close(); err != nil {
		t.Fatal(err)
	}
	w, err := parquet.NewWriter(pipe, []parquet.Field{{Name: "student"}})
	if err != nil {
		t.Fatal(err)
	}
	w.Columns[0].AddText("s1", true)
	if err := w.Close(); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("Close() = %v, want %v", err, io.ErrClosedPipe)
	}
}
