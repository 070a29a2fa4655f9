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

// Store is a folder or a bucket. Several processes may write to it at the same time.
type Store interface {
	// Put stores a file, in place of one with the same name. The file is durable when Put returns.
	// Readers never see a part of it.
	Put(ctx context.Context, name string, r io.Reader) error
	// Open opens a file for reading. The error wraps fs.ErrNotExist if there is none.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	// List calls visit for each file whose name begins with prefix, in any order.
	List(ctx context.Context, prefix string, visit func(name string, size int64)) error
	// ListFiles is List with all that is known of a file.
	ListFiles(ctx context.Context, prefix string, visit func(File)) error
	// Remove removes files. It is no error if one is missing. When Remove returns without an error, a power cut does not
	// bring them back.
	Remove(ctx context.Context, names ...string) error
	io.Closer
}

// File describes a file of a Store.
type File struct {
	Name     string
	Size     int64     // bytes
	Modified time.Time // by the clock of the disk's machine or the bucket's service; zero: that does not say
}

// IsStore reports whether a location names a folder or a bucket rather than a single file: it is a
// URL, an existing folder, or a path that ends in a slash.
func IsStore(location string) bool {
	if strings.Contains(location, "://") || strings.HasSuffix(location, "/") {
		return true
	}
	info, err := os.Stat(location)
	return err == nil && info.IsDir()
}

// OpenStore opens a folder, which need not exist yet, or a bucket by its s3:// or gs:// URL, with
// the credentials of the environment.
func OpenStore(ctx context.Context, location string) (Store, error) {
	scheme, rest, isURL := strings.Cut(location, "://")
	switch {
	case !isURL:
		return &folder{location}, nil
	case scheme == "file":
		if !strings.HasPrefix(rest, "/") {
			return nil, fmt.Errorf("%s: a file URL must have three slashes before its path", location)
		}
		return &folder{folderOfURL(rest)}, nil
	case scheme != "s3" && scheme != "gs" && scheme != "azblob":
		return nil, fmt.Errorf("%s: the location must be a path, file://, s3://, gs:// or azblob://, not %s://", location, scheme)
	}
	return openBucket(ctx, location)
}

// folderOfURL returns the folder that a file URL names; rest is what stands behind "file://". Parameters, which
// mean something for buckets, are no part of its name, unless there is such a folder: files may be in it already.
func folderOfURL(rest string) string {
	if info, err := os.Stat(rest); err == nil && info.IsDir() {
		return rest
	}
	dir, _, _ := strings.Cut(rest, "?")
	return dir
}
