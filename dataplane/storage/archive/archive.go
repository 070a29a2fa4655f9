// Package archive stores whole files by name in a directory, a bucket or a single zip file. Names
// are slash-separated paths.
package archive

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// Store is a directory or a bucket. Several processes may write to it concurrently.
type Store interface {
	// Put stores a file, replacing any file with the same name. The file is durable when Put returns. Readers never see
	// a partial file.
	Put(ctx context.Context, name string, r io.Reader) error
	// Open opens a file for reading. The error wraps fs.ErrNotExist if there is none.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	// List calls visit for each file whose name begins with prefix, in any order.
	List(ctx context.Context, prefix string, visit func(name string, size int64)) error
	// ListFiles is like List, but provides all metadata of each file.
	ListFiles(ctx context.Context, prefix string, visit func(File)) error
	// Remove removes files and ignores missing ones. If it succeeds, the removal survives a power failure.
	Remove(ctx context.Context, names ...string) error
	io.Closer
}

// File describes a file of a Store.
type File struct {
	Name     string
	Size     int64     // bytes
	Modified time.Time // according to the storage's own clock; zero if unknown
}

// IsStore reports whether a location is a directory or a bucket rather than a single file. That is true for a URL, an
// existing directory, and a path that ends in a slash.
func IsStore(location string) bool {
	if strings.Contains(location, "://") || strings.HasSuffix(location, "/") {
		return true
	}
	info, err := os.Stat(location)
	return err == nil && info.IsDir()
}

// OpenStore opens a directory, which need not exist yet, or a bucket with an s3://, gs:// or azblob:// URL. Credentials
// come from the environment.
func OpenStore(ctx context.Context, location string) (Store, error) {
	scheme, rest, isURL := strings.Cut(location, "://")
	switch {
	case !isURL:
		return &directory{location}, nil
	case scheme == "file":
		if !strings.HasPrefix(rest, "/") {
			return nil, fmt.Errorf("%s: a file URL must have three slashes before its path", location)
		}
		return &directory{dirOfURL(rest)}, nil
	case scheme != "s3" && scheme != "gs" && scheme != "azblob":
		return nil, fmt.Errorf("%s: the location must be a path, file://, s3://, gs:// or azblob://, not %s://", location, scheme)
	}
	return openBucket(ctx, location)
}

// dirOfURL returns the directory of a file URL, given the part after "file://". It drops any "?query" suffix,
// because parameters apply only to buckets. The exception is an existing directory whose name includes that suffix,
// since it may already hold files.
func dirOfURL(rest string) string {
	if info, err := os.Stat(rest); err == nil && info.IsDir() {
		return rest
	}
	dir, _, _ := strings.Cut(rest, "?")
	return dir
}
