package dirzip

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"cohort/dataplane/lake"
)

// outputComment marks the archive of an output directory. The format alone is no sign, because the files of PyTorch and NumPy are
// zip archives too. The mark is part of the content, so it stays with the hash in cached results and resolved inputs.
const outputComment = "cohort directory"

// MarkOutput marks an archive as an output directory.
func MarkOutput(w *zip.Writer) error { return w.SetComment(outputComment) }

// IsOutput reports whether MarkOutput has marked an archive.
func IsOutput(r *zip.Reader) bool { return r.Comment == outputComment }

// Write adds the entries of a directory to an archive.
func Write(ctx context.Context, w *zip.Writer, dir string, entries []Entry) error {
	for _, entry := range entries {
		if err := writeEntry(ctx, w, dir, entry); err != nil {
			return err
		}
	}
	return nil
}

func writeEntry(ctx context.Context, w *zip.Writer, dir string, entry Entry) error {
	if entry.Mode.IsDir() {
		_, err := w.Create(entry.Name + "/")
		return err
	}
	if entry.IsBrokenLink {
		header := &zip.FileHeader{Name: entry.Name}
		header.SetMode(fs.ModeSymlink)
		_, err := w.CreateHeader(header)
		return err
	}
	file, err := os.Open(filepath.Join(dir, entry.Name))
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read only
	header := &zip.FileHeader{Name: entry.Name, Method: zip.Deflate}
	if entry.IsExecutable() { // other permissions would make the hash depend on the umask
		header.SetMode(0o755)
	}
	packed, err := w.CreateHeader(header)
	if err != nil {
		return err
	}
	_, err = io.Copy(packed, lake.ContextReader(ctx, file))
	return err
}

// ErrUnsafeName means that the name of an archive's entry could lead out of the directory.
var ErrUnsafeName = errors.New("is not a relative path inside the directory")

// Read calls visit for each entry of an archive, which may come from any program. A directory has no content.
func Read(ctx context.Context, r *zip.Reader, visit func(entry Entry, content io.Reader) error) error {
	for _, file := range r.File {
		entry := Entry{Name: strings.TrimSuffix(file.Name, "/"), Mode: file.Mode()}
		entry.IsBrokenLink = entry.Mode.Type() == fs.ModeSymlink && file.UncompressedSize64 == 0
		if !isSafeName(entry.Name) {
			if entry.Mode.IsDir() { // some programs write an entry for "/"
				continue
			}
			return fmt.Errorf("the archive's file %q %w", file.Name, ErrUnsafeName)
		}
		content, err := file.Open()
		if err != nil {
			return err
		}
		if err := errors.Join(visit(entry, lake.ContextReader(ctx, content)), content.Close()); err != nil {
			return err
		}
	}
	return nil
}

// isSafeName reports whether a name is a clean path inside the directory. Unlike fs.ValidPath, it accepts bytes that are not UTF-8,
// as Linux does.
func isSafeName(name string) bool {
	return fs.ValidPath(strings.ToValidUTF8(name, "?")) && filepath.IsLocal(name)
}
