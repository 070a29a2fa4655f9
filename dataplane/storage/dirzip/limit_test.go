package dirzip_test

import (
	"archive/zip"
	"errors"
	"math"
	"slices"
	"testing"

	"cohort/dataplane/storage/dirzip"
)

func TestCheckSize_LimitsFilesAndBytes(t *testing.T) {
	files := func(count int, size uint64) []*zip.File {
		return slices.Repeat([]*zip.File{{FileHeader: zip.FileHeader{UncompressedSize64: size}}}, count)
	}
	for name, c := range map[string]struct {
		files []*zip.File
		want  error
	}{
		"the maximum of files": {files: files(dirzip.MaxFiles, 1)},
		"the maximum of bytes": {files: files(2, dirzip.MaxBytes/2)},
		"too many files":       {files: files(dirzip.MaxFiles+1, 0), want: dirzip.ErrTooLarge},
		"too many bytes":       {files: files(2, dirzip.MaxBytes/2+1), want: dirzip.ErrTooLarge},
		"a sum that overflows": {files: append(files(1, 1), files(1, math.MaxUint64)...), want: dirzip.ErrTooLarge},
	} {
		if err := dirzip.CheckSize(&zip.Reader{File: c.files}); !errors.Is(err, c.want) {
			t.Errorf("%s: error = %v, want %v", name, err, c.want)
		}
	}
}
