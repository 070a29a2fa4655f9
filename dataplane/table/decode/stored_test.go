package decode_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"testing"

	"github.com/apache/arrow/go/v17/parquet"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// zipBytes returns a zip archive that holds one file, compressed with method.
func zipBytes(t *testing.T, method uint16, name string, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	f, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: method})
	if err == nil {
		_, err = f.Write(data)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func gzipBytes(t *testing.T, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write(data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestParquet_IsDetectedAtAnySizeAndCompression(t *testing.T) {
	t.Parallel()
	for _, n := range []int{2, 900, 2500, 30_000} {
		rows := logtest.Answers(n)
		data := logtest.ParquetBytes(t, rows, parquet.WithMaxRowGroupLength(10_000))
		if n == 30_000 && len(data) < 256<<10 {
			t.Fatalf("%d bytes are too few", len(data))
		}
		for packing, packed := range map[string][]byte{
			"none": data, "gzip": gzipBytes(t, data), "zip": zipBytes(t, zip.Deflate, "a.parquet", data), "stored zip": zipBytes(t, zip.Store, "a.parquet", data),
			"gzip in zip": zipBytes(t, zip.Store, "a.parquet.gz", gzipBytes(t, data)),
		} {
			var got []dataplane.Event
			if err := table.ScanFile(t.Context(), tabletest.FileOf(packed), tabletest.Collect(&got)); err != nil {
				t.Errorf("%d rows, packing %s: %v", n, packing, err)
				continue
			}
			if d := logtest.Diff(rows, got); d != "" {
				t.Errorf("%d rows, packing %s: %s", n, packing, d)
			}
			if columns, err := decode.Header(t.Context(), tabletest.FileOf(packed)); err != nil || len(columns) != len(logtest.AnswerSchema().Fields()) {
				t.Errorf("%d rows, packing %s: columns %q, %v", n, packing, columns, err)
			}
		}
	}
}
