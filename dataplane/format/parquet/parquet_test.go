package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/value"
)

// column returns the values of the named column of a Parquet file as strings.
func column(t testing.TB, data []byte, name string) ([]string, error) {
	t.Helper()
	f, err := Open("f.parquet", bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	at := slices.Index(f.Columns(), name)
	if at < 0 {
		at = f.FindList(name)
	}
	if at < 0 {
		t.Fatalf("no column %s", name)
	}
	var texts []string
	return texts, f.each([]int{at}, func(batch [][]string) { texts = append(texts, batch[0]...) })
}

// each reads the given columns, and calls visit with each batch of rows.
func (f *File) each(columns []int, visit func([][]string)) error {
	texts := make([][]string, len(columns))
	for k := range f.RowGroups() {
		g, err := f.RowGroup(k, columns)
		if err != nil {
			return err
		}
		for left := g.Rows; left > 0; {
			n := int(min(left, 8<<10))
			if err := g.Read(n, texts); err != nil {
				return err
			}
			visit(texts)
			left -= int64(n)
		}
	}
	return nil
}

func TestRead_ConvertsEveryTypeToText(t *testing.T) {
	t.Parallel()
	rec := logtest.TypedRecord(t)
	for version, v := range map[string]parquet.Version{"1.0": parquet.V1_0, "2.6": parquet.V2_LATEST} {
		for _, page := range []parquet.DataPageVersion{parquet.DataPageV1, parquet.DataPageV2} {
			for _, dictionary := range []bool{true, false} {
				data := logtest.RecordBytes(t, rec, parquet.WithVersion(v), parquet.WithDataPageVersion(page), parquet.WithDictionaryDefault(dictionary))
				for _, c := range logtest.Typed() {
					if c.Name == "ns" && v == parquet.V1_0 {
						continue // version 1.0 has no nanoseconds, so the writer truncates them to microseconds
					}
					got, err := column(t, data, c.Name)
					if d := cmp.Diff(c.Texts, got); d != "" || err != nil {
						t.Errorf("%s, version %s, pages %d, dictionary %v: %s %v", c.Name, version, page, dictionary, d, err)
					}
				}
			}
		}
	}
}

// TestRead_DecodesFilesWrittenByArrowCpp reads files that Apache Arrow's C++ library wrote with each of its encodings and codecs.
// testdata/encodings/make.py generates them.
func TestRead_DecodesFilesWrittenByArrowCpp(t *testing.T) {
	t.Parallel()
	entries, err := os.ReadDir("testdata/encodings")
	if err != nil {
		t.Fatal(err)
	}
	files := 0
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".parquet") {
			continue
		}
		files++
		data, err := os.ReadFile("testdata/encodings/" + e.Name())
		if err != nil {
			t.Fatal(err)
		}
		for name, value := range foreign() {
			want := make([]string, foreignRows)
			for k := range want {
				if name == "required" || k%7 != 3 {
					want[k] = value(k)
				}
			}
			got, err := column(t, data, name)
			if d := cmp.Diff(want, got); d != "" || err != nil {
				t.Errorf("%s, %s: %s %v", e.Name(), name, d, err)
			}
		}
	}
	if files < 8 {
		t.Errorf("%d files", files)
	}
}

func TestRead_UnsupportedColumnDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	data, err := os.ReadFile("testdata/variant.parquet")
	if err != nil {
		t.Fatal(err)
	}
	got, err := column(t, data, "skill")
	if d := cmp.Diff([]string{"skill 0", "skill 1", "skill 2"}, got); d != "" || err != nil {
		t.Error(d, err)
	}
}

const foreignRows = 500

// foreign returns the expected value in row k for each column of make.py's table.
func foreign() map[string]func(k int) string {
	return map[string]func(int) string{
		"required": func(k int) string { return fmt.Sprint(k * k) },
		"int32":    func(k int) string { return fmt.Sprint(k*7919%2003 - 1000) },
		"int64":    func(k int) string { return fmt.Sprint(int64(k-250) * 1_234_567_890_123) },
		"double":   func(k int) string { return string(value.AppendFloat(nil, float64(k)/4, 64)) },
		"float":    func(k int) string { return string(value.AppendFloat(nil, float64(k)/4, 64)) },
		"text":     func(k int) string { return fmt.Sprintf("student/%06d", k*31%97) },
		"bool":     func(k int) string { return fmt.Sprint(k%3 == 0) },
		"time": func(k int) string {
			at := time.Date(2026, 11, 1, 0, 0, k, (k+1)*1000, time.UTC)
			return at.Format(time.RFC3339Nano)
		},
	}
}

func TestRead_PreservesNullPositions(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		present := rapid.SliceOfN(rapid.Bool(), 0, 300).Draw(rt, "there")
		b := array.NewStringBuilder(memory.DefaultAllocator)
		want := []string(nil)
		for k, is := range present {
			if is {
				b.Append(fmt.Sprint(k % 13))
				want = append(want, fmt.Sprint(k%13))
			} else {
				b.AppendNull()
				want = append(want, "")
			}
		}
		rec := array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "s", Type: arrow.BinaryTypes.String, Nullable: true}}, nil), []arrow.Array{b.NewArray()}, int64(len(present)))
		got, err := column(t, logtest.RecordBytes(t, rec, parquet.WithDictionaryDefault(rapid.Bool().Draw(rt, "dictionary")), parquet.WithDataPageSize(64)), "s")
		if d := cmp.Diff(want, got); d != "" || err != nil {
			rt.Fatal(d, err)
		}
	})
}

func TestDeltaEncoding_DecodesDeltasOfAnySize(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		b64, b32 := array.NewInt64Builder(memory.DefaultAllocator), array.NewInt32Builder(memory.DefaultAllocator)
		var want64, want32 []string
		for _, v := range rapid.SliceOfN(rapid.Int64(), 1, 400).Draw(rt, "values") {
			b64.Append(v)
			b32.Append(int32(v))
			want64, want32 = append(want64, strconv.FormatInt(v, 10)), append(want32, strconv.FormatInt(int64(int32(v)), 10))
		}
		schema := arrow.NewSchema([]arrow.Field{{Name: "a", Type: arrow.PrimitiveTypes.Int64}, {Name: "b", Type: arrow.PrimitiveTypes.Int32}}, nil)
		rec := array.NewRecord(schema, []arrow.Array{b64.NewArray(), b32.NewArray()}, int64(len(want64)))
		data := logtest.RecordBytes(t, rec, parquet.WithDictionaryDefault(false), parquet.WithEncoding(parquet.Encodings.DeltaBinaryPacked))
		for name, want := range map[string][]string{"a": want64, "b": want32} {
			got, err := column(t, data, name)
			if d := cmp.Diff(want, got); d != "" || err != nil {
				rt.Fatal(name, d, err)
			}
		}
	})
}

func TestDeltaEncoding_WrapsAroundForInt32(t *testing.T) {
	t.Parallel()
	data := binary.AppendVarint([]byte{128, 1, 4, 2}, math.MaxInt32) // blocks of 128 values in 4 miniblocks; 2 values in total
	data = append(binary.AppendVarint(data, 1), 0, 0, 0, 0)
	whole := func(buf []byte, v int64) []byte { return strconv.AppendInt(buf, v, 10) }
	values, err := newPlain(valueText{width: 4, appendInt: whole}, parquet.Encodings.DeltaBinaryPacked, data, 2)
	if err != nil {
		t.Fatal(err)
	}
	got := make([]string, 2)
	if err := values.read(got); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff([]string{"2147483647", "-2147483648"}, got); d != "" {
		t.Error(d)
	}
}

func TestRuns_ReportsTruncatedRun(t *testing.T) {
	t.Parallel()
	for width, data := range map[int][]byte{8: {2<<1 | 1, 1, 2}, 1: {2<<1 | 1, 3}, 9: {5 << 1, 1}, 32: {1<<1 | 1, 1, 0, 0}} {
		if err := NewRuns(data, width).Read(make([]uint32, 9)); !errors.Is(err, errCorrupt) {
			t.Errorf("width %d: %v", width, err)
		}
	}
	whole := make([]uint32, 10)
	if err := NewRuns([]byte{1<<1 | 1, 0b11_100_100, 0b0_010_010_0, 0b111_110_10, 2 << 1, 5}, 3).Read(whole); err != nil {
		t.Error(err)
	}
	if d := cmp.Diff([]uint32{4, 4, 3, 2, 2, 4, 6, 7, 5, 5}, whole); d != "" {
		t.Error(d)
	}
}

func TestRead_ReportsTruncatedFileWithoutRepeatingRows(t *testing.T) {
	t.Parallel()
	rows := logtest.Answers(3000)
	data := logtest.ParquetBytes(t, rows, parquet.WithMaxRowGroupLength(1000))
	footer := len(data) - 8 - int(uint32(data[len(data)-8])|uint32(data[len(data)-7])<<8|uint32(data[len(data)-6])<<16)
	cuts := []int{0, 1, 4, 7, 8, 12, footer / 2, footer - 1, footer, footer + 1, (footer + len(data)) / 2, len(data) - 9, len(data) - 8, len(data) - 4, len(data) - 1}
	for _, n := range cuts {
		_, err := column(t, data[:n], "skill")
		logtest.MustFail(t, err, "f.parquet", "")
	}
	// The footer is intact, but the data before it is missing or truncated.
	_, err := column(t, append([]byte("PAR1"), data[footer:]...), "skill")
	logtest.MustFail(t, err, "f.parquet", "corrupt")
	_, err = column(t, append(append([]byte{}, data[:footer/2]...), data[footer:]...), "skill")
	logtest.MustFail(t, err, "f.parquet", "corrupt")
}

func TestRead_RejectsImplausibleRowCount(t *testing.T) {
	t.Parallel()
	const n = 10_000_000
	b := array.NewInt8Builder(memory.DefaultAllocator)
	b.AppendNulls(n)
	rec := array.NewRecord(arrow.NewSchema([]arrow.Field{{Name: "v", Type: arrow.PrimitiveTypes.Int8, Nullable: true}}, nil), []arrow.Array{b.NewArray()}, n)
	data := logtest.RecordBytes(t, rec, parquet.WithDataPageSize(1<<30))
	if n/len(data) <= maxRowsPerByte {
		t.Fatalf("%d bytes are too many", len(data))
	}
	_, err := column(t, data, "v")
	logtest.MustFail(t, err, "f.parquet", "row counts are inconsistent")
}

func TestRead_ReportsCorruptPages(t *testing.T) {
	t.Parallel()
	rows := logtest.Answers(2000)
	told := 0
	for _, page := range []parquet.DataPageVersion{parquet.DataPageV1, parquet.DataPageV2} {
		data := logtest.ParquetBytes(t, rows, parquet.WithDataPageVersion(page), parquet.WithCompression(compress.Codecs.Gzip)) // gzip's checksum detects the corruption
		for at := 4; at < len(data)*3/4; at += 97 {
			bad := append([]byte{}, data...)
			bad[at] ^= 0x55
			got, err := column(t, bad, "item")
			if err != nil {
				logtest.MustFail(t, err, "f.parquet")
				told++
			}
			if len(got) > len(rows) {
				t.Errorf("%d rows of %d", len(got), len(rows))
			}
		}
	}
	if told < 20 {
		t.Errorf("%d of the damages were told", told)
	}
}

// brittle is a reader that fails after a number of bytes, like a broken connection.
type brittle struct {
	io.ReaderAt
	left int
	with error
}

func (b *brittle) ReadAt(p []byte, off int64) (int, error) {
	if b.left -= len(p); b.left < 0 {
		return 0, b.with
	}
	return b.ReaderAt.ReadAt(p, off)
}

func TestRead_DoesNotReportBrokenConnectionAsCorruption(t *testing.T) {
	t.Parallel()
	broken := &dataplane.Outage{Text: "read f.parquet: connection reset by peer"}
	breaks := 20
	if testing.Short() {
		breaks = 5
	}
	for _, page := range []parquet.DataPageVersion{parquet.DataPageV1, parquet.DataPageV2} {
		data := logtest.ParquetBytes(t, logtest.Answers(100_000), parquet.WithDataPageVersion(page), parquet.WithMaxRowGroupLength(30_000), parquet.WithCompression(compress.Codecs.Uncompressed))
		for left := 0; left < len(data)/2; left += len(data) / (2 * breaks) {
			f, err := Open("f.parquet", &brittle{bytes.NewReader(data), left, broken}, int64(len(data)))
			if err == nil {
				err = f.each([]int{2, 3}, func([][]string) {})
			}
			if left == 0 && err == nil || err != nil && !errors.Is(err, broken) {
				t.Errorf("after %d bytes: %v", left, err)
			}
		}
	}
}

func FuzzReadParquet(f *testing.F) {
	rows := logtest.Answers(5)
	for _, page := range []parquet.DataPageVersion{parquet.DataPageV1, parquet.DataPageV2} {
		for _, codec := range []compress.Compression{compress.Codecs.Uncompressed, compress.Codecs.Snappy} {
			f.Add(logtest.ParquetBytes(f, rows, parquet.WithDataPageVersion(page), parquet.WithCompression(codec), parquet.WithStats(false)))
		}
		f.Add(logtest.ParquetBytes(f, rows, parquet.WithDataPageVersion(page), parquet.WithDictionaryDefault(false), parquet.WithStats(false)))
	}
	for _, e := range []parquet.Encoding{parquet.Encodings.DeltaByteArray, parquet.Encodings.DeltaLengthByteArray} {
		f.Add(logtest.ParquetBytes(f, rows, parquet.WithDictionaryFor("item", false), parquet.WithEncodingFor("item", e), parquet.WithDictionaryFor("at", false),
			parquet.WithEncodingFor("at", parquet.Encodings.DeltaBinaryPacked), parquet.WithStats(false)))
	}
	f.Add([]byte("PAR1PAR1"))
	f.Fuzz(func(t *testing.T, data []byte) {
		const maxRows = 50_000
		file, err := Open("f.parquet", bytes.NewReader(data), int64(len(data)))
		if err != nil {
			logtest.MustFail(t, err, "f.parquet")
			return
		}
		columns := make([]int, len(file.Columns()))
		for k := range columns {
			columns[k] = k
		}
		rows, texts := int64(0), make([][]string, len(columns))
		for k := 0; k < file.RowGroups() && rows < maxRows; k++ {
			g, err := file.RowGroup(k, columns)
			if err == nil {
				n := min(g.Rows, maxRows)
				rows += n
				err = g.Read(int(n), texts)
			}
			if err != nil {
				logtest.MustFail(t, err, "f.parquet")
				return
			}
		}
	})
}

// The decoders are fuzzed directly, because mutating a whole file rarely reaches them.
func FuzzParquetValues(f *testing.F) {
	for k := range 6 {
		f.Add(uint8(k), uint8(3), []byte{128, 1, 4, 3, 2, 2, 3, 0, 0, 0, 27})
	}
	f.Fuzz(func(t *testing.T, kind, width uint8, data []byte) {
		text := valueText{width: 8, appendRaw: func(buf, raw []byte) []byte { return append(buf, raw[:8]...) }}
		encodings := []parquet.Encoding{parquet.Encodings.Plain, byteStreamSplit, parquet.Encodings.DeltaByteArray, parquet.Encodings.DeltaLengthByteArray, parquet.Encodings.DeltaBinaryPacked}
		var values textReader
		var err error
		switch k := int(kind) % (len(encodings) + 1); {
		case k == len(encodings):
			values, err = newIndexed([]string{"a", "b"}, data, int(width))
		default:
			if k >= 3 || width%2 == 0 {
				text.width, text.appendRaw = 0, func(buf, raw []byte) []byte { return append(buf, raw...) }
			}
			if encodings[k] == parquet.Encodings.DeltaBinaryPacked {
				text.appendInt = func(buf []byte, v int64) []byte { return strconv.AppendInt(buf, v, 10) }
			}
			values, err = newPlain(text, encodings[k], data, 100)
		}
		texts := make([]string, 30)
		for reads := 0; err == nil && reads < 1000; reads++ { // a run of repeats can be very long, so limit the reads
			err = values.read(texts)
		}
	})
}
