package chaos

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// archiveTime is the modification time of every unpacked file. It is long past, so no grace period protects the files,
// whatever the date of the test.
var archiveTime = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)

// packDirs returns a gzipped tar archive of the named subdirectories of root. The archive records permissions, but no
// owners and no times.
func packDirs(root string, names ...string) ([]byte, error) {
	var packed bytes.Buffer
	compressor, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	archive := tar.NewWriter(compressor)
	files := os.DirFS(root)
	for _, name := range names {
		err := fs.WalkDir(files, name, func(path string, _ fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			return packFile(archive, files, path)
		})
		if err != nil {
			return nil, fmt.Errorf("pack %s: %w", name, err)
		}
	}
	err = errors.Join(archive.Close(), compressor.Close())
	return packed.Bytes(), err
}

// packFile adds a regular file or an empty directory to the archive.
func packFile(archive *tar.Writer, files fs.FS, path string) error {
	info, err := fs.Stat(files, path)
	if err != nil {
		return err
	}
	header := &tar.Header{Name: path, Mode: int64(info.Mode().Perm())}
	if info.IsDir() {
		header.Typeflag = tar.TypeDir
		return archive.WriteHeader(header)
	}
	content, err := fs.ReadFile(files, path)
	if err != nil {
		return err
	}
	header.Size = int64(len(content))
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err = archive.Write(content)
	return err
}

// unpackDirs extracts an archive from packDirs into root.
func unpackDirs(path, root string) error {
	packed, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	decompressor, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return fmt.Errorf("unpack %s: %w", path, err)
	}
	archive := tar.NewReader(decompressor)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = unpackFile(archive, header, root)
		}
		if err != nil {
			return fmt.Errorf("unpack %s: %w", path, err)
		}
	}
}

func unpackFile(archive io.Reader, header *tar.Header, root string) error {
	path := filepath.Join(root, header.Name)
	mode := header.FileInfo().Mode()
	if mode.IsDir() {
		return os.Mkdir(path, mode.Perm())
	}
	content, err := io.ReadAll(archive)
	if err != nil {
		return err
	}
	if err := os.WriteFile(path, content, mode.Perm()); err != nil {
		return err
	}
	return os.Chtimes(path, archiveTime, archiveTime)
}
