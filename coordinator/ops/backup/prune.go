package backup

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/archive"
)

const (
	// LeastKeep is the shortest time for which snapshots are kept.
	LeastKeep = 24 * time.Hour
	// pruneTime is how long a prune may take, since saves have to wait for it. The next one continues.
	pruneTime = 30 * time.Minute
	// removedAtOnce is how many files are removed before a prune looks at the clock.
	removedAtOnce = 500
)

// Pruned is what Prune has removed, or would remove.
type Pruned struct {
	Snapshots []string `json:"snapshots"` // names, oldest first
	Files     int      `json:"files"`     // that no other snapshot needs
	Bytes     int64    `json:"bytes"`     // their size
	// Incomplete is the name of the newest snapshot if it is incomplete. Nothing is removed then.
	Incomplete string `json:"incomplete,omitempty"`
}

// Prune removes old snapshots from a folder or a bucket, and the files that no other snapshot needs. A snapshot is old if
// a newer one of the same cluster was saved more than keep ago, and is complete. So the newest ones stay, and that from
// which the cluster can be restored as it was that long ago. Snapshots that are encrypted with other keys are ignored.
// Nothing is removed while the newest snapshot is incomplete: any older one may have what the cluster has lost.
// The error wraps ErrLocked if a save is under way. A dry run changes nothing.
func Prune(ctx context.Context, location string, keys atrest.Keys, keep time.Duration, dryRun bool) (Pruned, error) {
	if !archive.IsStore(location) {
		return Pruned{}, &wire.Error{
			Code: wire.CodeInvalid, Message: location + " is not a directory or a bucket: a file holds only one snapshot",
		}
	}
	store, err := archive.OpenStore(ctx, location)
	if err != nil {
		return Pruned{}, err
	}
	defer store.Close() //nolint:errcheck // what was removed stays removed
	// A lock would create a folder whose name is misspelt.
	if _, err := Read(ctx, &decryptingPlace{store, keys}, ""); err != nil {
		return Pruned{}, fmt.Errorf("%s: %w", PlaceName(location), err)
	}
	return pruneStore(ctx, store, keys, keep, dryRun)
}

func pruneStore(ctx context.Context, store archive.Store, keys atrest.Keys, keep time.Duration, dryRun bool) (p Pruned, err error) {
	p.Snapshots = []string{}
	now := time.Now().Round(0) // without the monotonic clock, which stops while a machine sleeps
	end := now.Add(pruneTime)
	if !dryRun {
		lock, err := lockPlace(ctx, store, pruneLock)
		if err != nil {
			return p, err
		}
		defer lock.release(ctx)
		now = lock.taken
	}
	s := &survey{store: store, keys: keys, now: now, files: map[string]archive.File{}, needed: map[string]bool{}, blobs: map[string][]string{}}
	all, err := s.readManifests(ctx)
	if err != nil {
		return p, fmt.Errorf("no snapshot was removed: %w", err)
	}
	if len(all) > 0 && len(all[len(all)-1].Missing) > 0 {
		p.Incomplete = all[len(all)-1].Name
		return p, nil
	}
	old, err := s.findOld(ctx, all, keep)
	if err != nil {
		return p, fmt.Errorf("no snapshot was removed: %w", err)
	}
	var manifests []string
	for _, m := range old {
		p.Snapshots = append(p.Snapshots, m.Name)
		manifests = append(manifests, m.file.Name)
	}
	remove := func(names []string) error {
		switch {
		case dryRun:
			return nil
		case time.Now().Round(0).After(end):
			return fmt.Errorf("stopped after %s because snapshots are waiting to be saved: the next prune will continue", pruneTime)
		}
		return store.Remove(ctx, names...)
	}
	if err := remove(manifests); err != nil {
		return Pruned{}, err
	}
	for files := range slices.Chunk(s.unneeded(), removedAtOnce) {
		if err := remove(files); err != nil {
			return p, err
		}
		p.Files += len(files)
		for _, name := range files {
			p.Bytes += s.files[name].Size
		}
	}
	return p, nil
}

// survey finds out which files of a place are needed.
type survey struct {
	store  archive.Store
	keys   atrest.Keys
	now    time.Time               // by the clock of the place
	files  map[string]archive.File // all, by name
	needed map[string]bool         // names of files that the snapshots need that stay
	blobs  map[string][]string     // names of the blobs' files, by the name of the part that lists them
}

// storedManifest is a manifest with its place.
type storedManifest struct {
	*Manifest
	folder string // that the snapshot's files are in: empty, or that of a key
	file   archive.File
}

// findOld returns the snapshots that are too old, oldest first, and finds out what the others need.
func (s *survey) findOld(ctx context.Context, all []storedManifest, keep time.Duration) (old []storedManifest, err error) {
	parts, err := newTextReader(ctx, &decryptingPlace{s.store, s.keys}, Text{})
	if err != nil {
		return nil, err
	}
	defer parts.Close()             //nolint:errcheck // it has no errors
	saved := map[string]time.Time{} // when the newest complete snapshot was saved that is older than keep, by cluster
	for _, m := range slices.Backward(all) {
		if last, found := saved[m.Cluster]; found && !m.file.Modified.After(last) {
			old = append(old, m)
			continue
		}
		complete, err := s.addNeeds(m, parts)
		if err != nil {
			return nil, fmt.Errorf("snapshot %s: %w", m.Name, err)
		}
		if complete && s.now.Sub(m.file.Modified) > keep {
			saved[m.Cluster] = m.file.Modified
		}
	}
	slices.Reverse(old)
	return old, nil
}

// folders returns the folders whose snapshots can be read: that of each key, and that of plain ones, which is empty.
func (s *survey) folders() []string {
	all := []string{""}
	for _, id := range s.keys.IDs() {
		all = append(all, folderOf(id))
	}
	return all
}

// readManifests lists the files, and reads all manifests that are plain or encrypted with one of the keys, oldest first.
func (s *survey) readManifests(ctx context.Context) (all []storedManifest, err error) {
	if err := s.store.ListFiles(ctx, "", func(f archive.File) { s.files[f.Name] = f }); err != nil {
		return nil, err
	}
	from := &decryptingPlace{s.store, s.keys}
	for _, folder := range s.folders() {
		for _, f := range s.files {
			name, inFolder := strings.CutPrefix(f.Name, folder+manifestFolder)
			name, isManifest := strings.CutSuffix(name, manifestSuffix)
			if !inFolder || !isManifest {
				continue
			}
			m, err := Read(ctx, from, name)
			if err != nil {
				return nil, err
			}
			all = append(all, storedManifest{m, folder, f})
		}
	}
	slices.SortFunc(all, func(a, b storedManifest) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

// addNeeds adds the files that a snapshot needs, and reports whether all of them are there.
func (s *survey) addNeeds(m storedManifest, parts *textReader) (complete bool, err error) {
	complete = len(m.Missing) == 0
	add := func(name string) {
		s.needed[name] = true
		_, there := s.files[name]
		complete = complete && there
	}
	for _, hash := range m.State.Parts {
		add(m.folder + partFile(hash))
	}
	for _, hash := range m.BlobList.Parts {
		list := m.folder + partFile(hash)
		add(list)
		if _, known := s.blobs[list]; !known { // most snapshots have most parts in common
			if s.blobs[list], err = readBlobFiles(parts, hash, m.folder); err != nil {
				return false, err
			}
		}
		for _, name := range s.blobs[list] {
			add(name)
		}
	}
	return complete, nil
}

// readBlobFiles returns the names of the files of the blobs that a part of a list names.
func readBlobFiles(parts *textReader, hash, folder string) (names []string, err error) {
	if err := parts.loadPart(hash); err != nil {
		return nil, err
	}
	err = forEachLine(bytes.NewReader(parts.part), func(line []byte) error {
		b, err := parseBlob(line)
		if err == nil {
			names = append(names, folder+blobFile(b.hash))
		}
		return err
	})
	return names, err
}

// unneeded returns the names of the files that no snapshot needs, except recent ones: a save may have left them that the
// next one continues.
func (s *survey) unneeded() (names []string) {
	for _, folder := range s.folders() {
		for name, f := range s.files {
			inFolder := strings.HasPrefix(name, folder+"blobs/") || strings.HasPrefix(name, folder+"parts/")
			if inFolder && !s.needed[name] && s.now.Sub(f.Modified) > maxSave {
				names = append(names, name)
			}
		}
	}
	return names
}
