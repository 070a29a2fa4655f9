package dirzip

import (
	"archive/zip"
	"errors"
	"fmt"
)

// Limits of an uploaded directory. A few links or a small archive can expand without bound. The largest public log, EdNet, has
// about 800,000 files.
const (
	MaxFiles = 2_000_000
	MaxBytes = 256 << 30 // unpacked
)

// ErrTooLarge means that a directory or an archive exceeds MaxFiles or MaxBytes.
var ErrTooLarge = errors.New("the directory is too large")

// Size counts the files and bytes of a directory.
type Size struct {
	files int
	bytes uint64
}

// AddFile counts a file. It returns ErrTooLarge if the file exceeds a limit.
func (s *Size) AddFile(bytes uint64) error {
	if s.files == MaxFiles {
		return fmt.Errorf("%w: it has more than %d files; combine or remove some", ErrTooLarge, MaxFiles)
	}
	if bytes > MaxBytes-s.bytes {
		return fmt.Errorf("%w: its files have more than %d GiB; compress or remove some", ErrTooLarge, MaxBytes>>30)
	}
	s.files++
	s.bytes += bytes
	return nil
}

// CheckSize returns ErrTooLarge if an archive exceeds a limit. The declared sizes suffice, because package zip reads no more than those.
func CheckSize(r *zip.Reader) error {
	var size Size
	for _, file := range r.File {
		if err := size.AddFile(file.UncompressedSize64); err != nil {
			return err
		}
	}
	return nil
}
