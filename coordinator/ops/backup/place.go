package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/archive"
)

// Location is an open backup location: a directory, a bucket or a zip file. The caller must close it.
type Location interface {
	Reader
	io.Closer
}

// Open opens a backup location for reading. The location is the path of a zip file or directory, or the URL of a
// bucket. The Place can read unencrypted snapshots and snapshots encrypted with any of the keys.
func Open(ctx context.Context, location string, keys atrest.Keys) (Location, error) {
	var place Location
	var err error
	if archive.IsStore(location) {
		place, err = archive.OpenStore(ctx, location)
	} else {
		place, err = archive.OpenReader(location)
	}
	if err != nil {
		return nil, err
	}
	return &decryptingReader{place, keys}, nil
}

// SaveTo saves a snapshot to a backup location. In a directory or bucket, it stores only the missing and corrupt files.
// A zip file is replaced. The snapshot is encrypted with the first key, or unencrypted if keys is empty. The error
// wraps ErrLocked if a prune is in progress. See Save for ErrIncomplete.
func SaveTo(ctx context.Context, from Cluster, location string, keys atrest.Keys, report Report) (s Saved, err error) {
	if !archive.IsStore(location) {
		return saveToZip(ctx, from, location, keys, report)
	}
	to, err := archive.OpenStore(ctx, location)
	if err != nil {
		return s, err
	}
	defer to.Close() //nolint:errcheck // Put has already made the files durable
	return saveToStore(ctx, from, to, keys, report)
}

// saveToZip saves a snapshot to a zip file. An incomplete snapshot never replaces an existing file, which may be the
// last good backup. It is saved next to that file instead.
func saveToZip(ctx context.Context, from Cluster, path string, keys atrest.Keys, report Report) (s Saved, err error) {
	create := func(path string, acceptIncomplete bool) error {
		return archive.Create(path, func(w *archive.Writer) (err error) {
			s, err = Save(ctx, from, encryptFiles(newZip{w}, keys), report)
			if acceptIncomplete && errors.Is(err, ErrIncomplete) {
				return nil
			}
			return err
		})
	}
	_, statErr := os.Stat(path)
	if err = create(path, errors.Is(statErr, os.ErrNotExist)); errors.Is(err, ErrIncomplete) {
		beside := strings.TrimSuffix(path, filepath.Ext(path)) + ".incomplete" + filepath.Ext(path)
		err = create(beside, true)
		s.Beside = beside
	}
	if err != nil {
		return Saved{}, err
	}
	return s, s.Incomplete()
}

// newZip is a zip file that is being written. It has no earlier files to read.
type newZip struct{ *archive.Writer }

func (newZip) Open(context.Context, string) (io.ReadCloser, error) { return nil, os.ErrNotExist }

func saveToStore(ctx context.Context, from Cluster, to archive.Store, keys atrest.Keys, report Report) (Saved, error) {
	lock, err := lockLocation(ctx, to, saveLock)
	if err != nil {
		return Saved{}, err
	}
	defer lock.release(ctx)
	return Save(ctx, from, lockedWriter{encryptFiles(to, keys), lock}, report)
}

// OwnedDirs returns the directories whose owners own a backup location. These are the subdirectories that hold snapshots,
// encrypted or not, because root may always have saved in another user's directory. Without snapshots, the location
// itself counts. A bucket, a file and an unreadable directory have no such directories.
func OwnedDirs(location string) (dirs []string) {
	entries, err := os.ReadDir(location)
	if err != nil {
		return nil
	}
	for _, entry := range entries {
		name := entry.Name() + "/"
		isEncrypted := entry.IsDir() && strings.HasPrefix(name, encryptedPrefix)
		if isEncrypted || name == blobDir || name == partDir || name == manifestDir {
			dirs = append(dirs, filepath.Join(location, name))
		}
	}
	if len(dirs) == 0 {
		return []string{location}
	}
	return dirs
}

// DirLocation returns location in a form that names a directory, even if the directory does not exist yet. It
// appends a slash to a path, because SaveTo would otherwise create a zip file. A URL is returned unchanged: it always
// names a directory or bucket, and may end in query parameters.
func DirLocation(location string) string {
	if isURL(location) {
		return location
	}
	return strings.TrimSuffix(location, "/") + "/"
}

func isURL(location string) bool { return strings.Contains(location, "://") }

// LocationName returns location without its URL query, which could contain secrets.
func LocationName(location string) string {
	if !isURL(location) {
		return location
	}
	name, _, _ := strings.Cut(location, "?")
	return name
}
