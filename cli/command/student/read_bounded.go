package student

import (
	"errors"
	"fmt"
	"io"
	"os"

	"cohort/dataplane/support/bytesize"
)

var errFileTooLarge = errors.New("larger than the limit")

// tooLargeError returns an error that wraps errFileTooLarge.
func tooLargeError(name string, maxBytes int64) error {
	return fmt.Errorf("%s is %w of %s", name, errFileTooLarge, bytesize.Format(maxBytes))
}

// readBounded reads a file, and returns errFileTooLarge if the file is larger than maxBytes. It rejects a regular file
// without reading it.
func readBounded(path string, maxBytes int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	if isFileLarger(f, maxBytes) {
		return nil, tooLargeError(path, maxBytes)
	}
	text, err := io.ReadAll(io.LimitReader(f, maxBytes+1))
	if err == nil && int64(len(text)) > maxBytes {
		err = tooLargeError(path, maxBytes)
	}
	return text, err
}

// isFileLarger reports whether in is a regular file of more than maxBytes. The size of a pipe is unknown until it is read.
func isFileLarger(in io.Reader, maxBytes int64) bool {
	f, isFile := in.(*os.File)
	if !isFile {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode().IsRegular() && info.Size() > maxBytes
}
