package decode_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"
)

// storedLogs returns a text in formats that have checksums. They store it uncompressed, so that a test can change it.
func storedLogs(t *testing.T, text string) map[string][]byte {
	t.Helper()
	var gzipped, zipped bytes.Buffer
	stream, streamErr := gzip.NewWriterLevel(&gzipped, gzip.NoCompression)
	archive := zip.NewWriter(&zipped)
	entry, entryErr := archive.CreateHeader(&zip.FileHeader{Name: "part.csv", Method: zip.Store})
	if err := errors.Join(streamErr, entryErr); err != nil {
		t.Fatal(err)
	}
	_, err := io.WriteString(io.MultiWriter(stream, entry), text)
	if err := errors.Join(err, stream.Close(), archive.Close()); err != nil {
		t.Fatal(err)
	}
	return map[string][]byte{"gzip": gzipped.Bytes(), "zip": zipped.Bytes()}
}

func TestScanFile_BlamesAnInvalidRowOnCorruptionOnlyIfAChecksumFails(t *testing.T) {
	t.Parallel()
	const valid, invalid = "ann,q1,sums,1,7,a,900\n", "ann;q1,sums,1,7,a,900\n"
	const header = "user,item,skill,correct,at,id,ms\n"
	rest := strings.Repeat("bob,q2,sums,0,8,b,900\n", 200_000) // the checksum is beyond everything that is read ahead
	for format, data := range storedLogs(t, header+valid+valid+rest) {
		second := bytes.LastIndex(data, []byte(valid))
		copy(data[second:], invalid)
		if err := scanStream(t, data, io.EOF); err == nil || !strings.Contains(err.Error(), "corrupt") {
			t.Errorf("%s with a changed byte: got %v, want an error about corruption", format, err)
		}
	}
	for format, data := range storedLogs(t, header+valid+invalid+rest) {
		if err := scanStream(t, data, io.EOF); err == nil || !strings.Contains(err.Error(), "number of fields") {
			t.Errorf("%s with an invalid row: got %v, want the row's error", format, err)
		}
	}
}
