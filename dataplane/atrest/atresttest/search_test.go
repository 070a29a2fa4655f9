package atresttest_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/klauspost/compress/zstd"
	"go.etcd.io/bbolt"

	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/table/logtest"
)

// The search finds a secret in every encoding and container format, with no false positives.
func TestSearch_FindsEncodedAndCompressedSecrets(t *testing.T) {
	t.Parallel()
	s, hidden := atresttest.NewSearch(t), rand.Text()
	s.Add("hidden", hidden)
	s.Add("other", rand.Text())
	many := strings.Repeat("much that is before ", 500)
	text := many + hidden + many
	packed := func(pack func(io.Writer) io.WriteCloser, text string) string {
		var b bytes.Buffer
		w := pack(&b)
		if _, err := io.WriteString(w, text); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	byGzip := func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) }
	byZstd := func(w io.Writer) io.WriteCloser {
		z, err := zstd.NewWriter(w)
		if err != nil {
			t.Fatal(err)
		}
		return z
	}
	dir := t.TempDir()
	for name, data := range map[string]string{
		"as it is": text, "hex": hex.EncodeToString([]byte(text)), "HEX": strings.ToUpper(hex.EncodeToString([]byte(text))),
		"base64": base64.StdEncoding.EncodeToString([]byte(text)), "base64 1": base64.StdEncoding.EncodeToString([]byte("x" + text)),
		"base64 2": base64.URLEncoding.EncodeToString([]byte("xx" + text)), "base64 alone": base64.StdEncoding.EncodeToString([]byte(hidden)),
		"gzip": packed(byGzip, text), "zstd": packed(byZstd, text), "message": "HTTP/1.1 200 OK\r\n\r\n" + packed(byGzip, text), "both": packed(byZstd, many+packed(byGzip, text)),
		"zip": zipOf(t, text), "parquet": parquetOf(t, hidden), "bbolt": bboltOf(t, text), "packed bbolt": packed(byGzip, bboltOf(t, packed(byZstd, text))),
		"nothing": many, "nothing in gzip": packed(byGzip, many), "a part": hidden[:20], "nothing in bbolt": bboltOf(t, many),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
		found := map[string]bool{}
		s.Scan([]byte(data), found)
		if want := !strings.HasPrefix(name, "nothing") && name != "a part"; found["hidden"] != want || found["other"] {
			t.Errorf("%s: found %v", name, slices.Collect(maps.Keys(found)))
		}
	}
	if got := s.In(t, dir); len(got) != 15 || !slices.Contains(got, "parquet: hidden") {
		t.Errorf("in files: %v", got)
	}
}

func zipOf(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	f, err := archive.Create("file")
	if err == nil {
		_, err = io.WriteString(f, text)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// parquetOf returns a Parquet file with a column that contains text among other values.
func parquetOf(t *testing.T, text string) string {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{{Name: "student", Type: arrow.BinaryTypes.String}}, nil)
	column := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer column.Release()
	values := column.Field(0).(*array.StringBuilder)
	for range 1000 {
		values.AppendValues([]string{"someone", text, "someone else"}, nil)
	}
	record := column.NewRecord()
	defer record.Release()
	return string(logtest.RecordBytes(t, record, parquet.WithCompression(compress.Codecs.Zstd)))
}

// bboltOf returns a bbolt database that contains text as a value.
func bboltOf(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucket([]byte("all"))
		if err != nil {
			return err
		}
		return b.Put([]byte("key"), []byte(text))
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
