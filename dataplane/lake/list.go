package lake

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// List returns the hashes of up to limit blobs that sort after the given hash, in ascending order. If after is empty,
// the list starts at the first hash.
func (f *DirStore) List(after string, limit int) ([]string, error) {
	parts, err := os.ReadDir(f.dir)
	if err != nil {
		return nil, fmt.Errorf("list blobs: %w", err)
	}
	var found []string
	for _, part := range parts {
		if len(part.Name()) != 2 || part.Name() < after[:min(2, len(after))] {
			continue
		}
		blobs, err := os.ReadDir(filepath.Join(f.dir, part.Name()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("list blobs: %w", err)
		}
		for _, b := range blobs {
			if ValidHash(b.Name()) && b.Name() > after {
				found = append(found, b.Name())
			}
			if len(found) == limit {
				return found, nil
			}
		}
	}
	return found, nil
}
