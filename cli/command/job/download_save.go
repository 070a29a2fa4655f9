package job

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"unicode/utf8"

	"cohort/dataplane/storage/dirzip"
	"cohort/dataplane/storage/durable"
)

// saveOutput writes a stage's output to path, as a file or as a directory. Nothing appears there before content has been read to
// its end, which verifies the hash. It replaces files of the same names, and deletes nothing else. isMerged is true if the
// directory already existed.
func saveOutput(ctx context.Context, content io.Reader, path string) (isMerged bool, err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return false, err
	}
	staging, err := os.MkdirTemp(filepath.Dir(path), ".download-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(staging) //nolint:errcheck // the output is complete without it
	blob := filepath.Join(staging, "output")
	if err := replaceFile(blob, 0o644, content); err != nil {
		return false, err
	}
	if archive, err := zip.OpenReader(blob); err == nil {
		defer archive.Close() //nolint:errcheck // read only
		if dirzip.IsOutput(&archive.Reader) {
			return saveDirectory(ctx, &archive.Reader, path)
		}
	}
	if err := checkTarget(path, false); err != nil {
		return false, err
	}
	return false, durable.Rename(durable.OS{}, blob, path)
}

// saveDirectory unpacks an archive into dir. It first checks all names, so that a conflict leaves dir unchanged.
func saveDirectory(ctx context.Context, archive *zip.Reader, dir string) (isMerged bool, err error) {
	if err := checkTarget(dir, true); err != nil {
		return false, err
	}
	err = dirzip.Read(ctx, archive, func(entry dirzip.Entry, _ io.Reader) error {
		return checkTarget(filepath.Join(dir, localName(entry.Name, runtime.GOOS)), entry.Mode.IsDir())
	})
	if err != nil {
		return false, err
	}
	_, statErr := os.Stat(dir)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return false, err
	}
	return statErr == nil, dirzip.Read(ctx, archive, func(entry dirzip.Entry, content io.Reader) error {
		path := filepath.Join(dir, localName(entry.Name, runtime.GOOS))
		switch {
		case entry.Mode.IsDir():
			return os.MkdirAll(path, 0o750)
		case entry.IsExecutable():
			return replaceFile(path, 0o755, content)
		}
		return replaceFile(path, 0o644, content)
	})
}

// localName returns the name under which an operating system can store an archive's entry. macOS refuses names that are not UTF-8, so
// their invalid bytes are percent-encoded there.
func localName(name, goos string) string {
	if goos != "darwin" {
		return name
	}
	var local strings.Builder
	for name != "" {
		r, size := utf8.DecodeRuneInString(name)
		if r == utf8.RuneError && size == 1 {
			fmt.Fprintf(&local, "%%%X", name[0])
		} else {
			local.WriteRune(r)
		}
		name = name[size:]
	}
	return local.String()
}

// checkTarget returns an error if a file is in the place of a directory, or a directory in the place of a file.
func checkTarget(path string, wantsDirectory bool) error {
	const advice = "move it, or choose another place with --to"
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case errors.Is(err, syscall.ENOTDIR):
		return checkTarget(filepath.Dir(path), true)
	case err != nil:
		return err
	case info.IsDir() && !wantsDirectory:
		return fmt.Errorf("%s is a directory, but the output has a file there: %s", path, advice)
	case !info.IsDir() && wantsDirectory:
		return fmt.Errorf("%s is a file, but the output has a directory there: %s", path, advice)
	}
	return nil
}

// replaceFile creates or replaces a file in one step.
func replaceFile(path string, mode fs.FileMode, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	return durable.ReplaceShared(filepath.Dir(path), path, mode, func(w io.Writer) error {
		_, err := io.Copy(w, content)
		return err
	})
}
