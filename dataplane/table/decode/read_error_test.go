package decode_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"github.com/xuri/excelize/v2"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// encodedLogs returns a valid log in each format that has a decoder.
func encodedLogs(t *testing.T) map[string][]byte {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	answers := logtest.Answers(40)
	text := logtest.CSVBytes(t, answers)
	var buffer bytes.Buffer
	write := func(data []byte, to io.Writer, closer io.Closer) []byte {
		_, err := to.Write(data)
		check(errors.Join(err, closer.Close()))
		defer buffer.Reset()
		return slices.Clone(buffer.Bytes())
	}
	gzipped := func(data []byte) []byte {
		w := gzip.NewWriter(&buffer)
		return write(data, w, w)
	}
	zipped := func(data []byte) []byte {
		archive := zip.NewWriter(&buffer)
		w, err := archive.Create("part.csv")
		check(err)
		return write(data, w, archive)
	}

	logs := map[string][]byte{"gzip": gzipped(text), "zip": zipped(text), "Parquet": logtest.ParquetBytes(t, answers)}
	logs["gzip in zip"] = zipped(logs["gzip"])
	logs["Parquet in gzip"] = gzipped(logs["Parquet"])
	zstdWriter, err := zstd.NewWriter(&buffer)
	check(err)
	logs["zstd"] = write(text, zstdWriter, zstdWriter)
	xzWriter, err := xz.WriterConfig{DictCap: 4096}.NewWriter(&buffer)
	check(err)
	logs["xz"] = write(text, xzWriter, xzWriter)
	logs["bzip2"], err = base64.StdEncoding.DecodeString(bzip2Log)
	check(err)

	book := excelize.NewFile()
	for k, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		cell, err := excelize.CoordinatesToCellName(1, k+1)
		check(errors.Join(err, book.SetSheetRow("Sheet1", cell, new(strings.Split(line, ",")))))
	}
	check(book.Write(&buffer))
	logs["xlsx"] = buffer.Bytes()
	return logs
}

// bzip2Log is a log with one answer. The standard library cannot write bzip2.
const bzip2Log = "QlpoOTFBWSZTWTyBvi0AACFZgAAQQAZ2sC4uvgAgAEiKafpTT1Bo9PUnpNBTQGmgAGj3Ru32XERgPNnDJUoSpxZQvCTAlLOwStLx8TcTBWxJhgofQONBmRQD4u5IpwoSB5A3xaA="

const brokenName = "broken.log"

// scanStream reads a file that consists of data, followed by the error end.
func scanStream(t *testing.T, data []byte, end error) error {
	t.Helper()
	f := decode.File{Name: brokenName, Open: func(context.Context) (io.ReadCloser, error) {
		return io.NopCloser(io.MultiReader(bytes.NewReader(data), iotest.ErrReader(end))), nil
	}}
	return table.ScanFile(t.Context(), f, tabletest.Collect(new([]dataplane.Event)))
}

func TestScanFile_CorruptFileIsInputError(t *testing.T) {
	t.Parallel()
	const places = 40
	for format, valid := range encodedLogs(t) {
		if err := scanStream(t, valid, io.EOF); err != nil {
			t.Fatalf("%s: %v", format, err)
		}
		failures := 0
		for k := range places {
			at := (2*k + 1) * len(valid) / (2 * places)
			changed := slices.Clone(valid)
			changed[at] ^= 0x56
			for _, data := range [][]byte{changed, valid[:at]} {
				err := scanStream(t, data, io.EOF)
				if err == nil {
					continue // the byte is not part of the content
				}
				failures++
				if _, isInput := errors.AsType[*dataplane.InputError](err); !isInput || strings.Count(err.Error(), brokenName) != 1 {
					t.Errorf("%s, byte %d: got %q, want an input error that names the file once", format, at, err)
				}
			}
		}
		if failures <= places {
			t.Errorf("%s: got %d errors, want more than %d", format, failures, places)
		}
	}
}

func TestScanFile_FailedReadIsRetryable(t *testing.T) {
	t.Parallel()
	logs := encodedLogs(t)
	logs["CSV"] = logtest.CSVBytes(t, logtest.Answers(40))
	for format, valid := range logs {
		for _, cause := range []error{syscall.EIO, io.ErrUnexpectedEOF} { // a closed HTTP connection gives the second error
			for _, at := range []int{0, 3, len(valid) / 2, len(valid) - 1} {
				err := scanStream(t, valid[:at], cause)
				_, isInput := errors.AsType[*dataplane.InputError](err)
				if isInput || !errors.Is(err, cause) || strings.Count(err.Error(), brokenName) != 1 {
					t.Errorf("%s, byte %d: got %v, want the error %q with the file's name once", format, at, err, cause)
				}
			}
		}
	}
}
