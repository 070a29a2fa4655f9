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

// Place is an open folder, bucket or zip file with snapshots. The caller must close it.
type Place interface {
	Reader
	io.Closer
}

// Open opens a zip file or a folder by its path, or a bucket by its URL, for reading. Snapshots can be
// read that are encrypted with one of the keys, or not at all.
func Open(ctx context.Context, location string, keys atrest.Keys) (Place, error) {
	var place Place
	var err error
	if archive.IsStore(location) {
		place, err = archive.OpenStore(ctx, location)
	} else {
		place, err = archive.OpenReader(location)
	}
	if err != nil {
		return nil, err
	}
	return &decryptingPlace{place, keys}, nil
}

// SaveTo saves a snapshot to a folder or a bucket, to which it adds the files that are not there
// yet, or to a zip file, which it replaces. The first of the keys encrypts it; without keys it is plain.
// The error wraps ErrLocked while old snapshots are removed from the place. See Save for ErrIncomplete.
func SaveTo(ctx context.Context, from Cluster, location string, keys atrest.Keys, report Report) (s Saved, err error) {
	if !archive.IsStore(location) {
		return saveToZip(ctx, from, location, keys, report)
	}
	to, err := archive.OpenStore(ctx, location)
	if err != nil {
		return s, err
	}
	defer to.Close() //nolint:errcheck // what was put is durable
	return saveToStore(ctx, from, to, keys, report)
}

// saveToZip saves a snapshot to a zip file. An incomplete snapshot does not replace an existing file, which may be the last
// good backup: it is saved beside it.
func saveToZip(ctx context.Context, from Cluster, path string, keys atrest.Keys, report Report) (s Saved, err error) {
	create := func(path string, acceptIncomplete bool) error {
		return archive.Create(path, func(w *archive.Writer) (err error) {
			s, err = Save(ctx, from, encryptFiles(w, keys), report)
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

func saveToStore(ctx context.Context, from Cluster, to archive.Store, keys atrest.Keys, report Report) (Saved, error) {
	lock, err := lockPlace(ctx, to, saveLock)
	if err != nil {
		return Saved{}, err
	}
	defer lock.release(ctx)
	return Save(ctx, from, lockedWriter{encryptFiles(to, keys), lock}, report)
}

// FolderLocation returns the location of a folder that need not exist yet. A path needs a slash at its end, or
// SaveTo makes a zip file. A URL always names a folder or a bucket, and may end in parameters.
func FolderLocation(location string) string {
	if isURL(location) {
		return location
	}
	return strings.TrimSuffix(location, "/") + "/"
}

func isURL(location string) bool { return strings.Contains(location, "://") }

// PlaceName returns a location without the query of a URL, which could have secrets.
func PlaceName(location string) string {
	if !isURL(location) {
		return location
	}
	name, _, _ := strings.Cut(location, "?")
	return name
}
