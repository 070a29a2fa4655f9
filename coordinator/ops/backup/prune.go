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
	// MinKeep is the minimum retention period for snapshots.
	MinKeep = 24 * time.Hour
	// pruneTime limits the duration of a prune, because it blocks saves. The next prune continues the work.
	pruneTime = 30 * time.Minute
	// removeBatchSize is the number of files that a prune removes between checks of its deadline.
	removeBatchSize = 500
)

// Pruned describes the snapshots and files that Prune removed, or would remove in a dry run.
type Pruned struct {
	Snapshots []string `json:"snapshots"` // names, oldest first
	Files     int      `json:"files"`     // number of files that no remaining snapshot needs
	Bytes     int64    `json:"bytes"`     // total size of those files
	// Incomplete is the name of the newest snapshot if it is incomplete. Nothing is removed then.
	Incomplete string `json:"incomplete,omitempty"`
}

// Prune removes old snapshots from a directory or bucket, along with the files that no remaining snapshot needs. For
// each cluster, it finds the newest complete snapshot whose age exceeds keep, and removes the snapshots before it. The
// cluster can therefore still be restored to a point at least that far back. Snapshots whose key is not in keys are
// ignored.
//
// Nothing is removed while the newest snapshot is incomplete, because an older snapshot may hold the blobs that the
// cluster has lost. The error wraps ErrLocked if a save is in progress. A dry run changes nothing.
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
	defer store.Close() //nolint:errcheck // Close does not affect completed removals
	// Check the location first, because taking the lock would create the directory if its name is misspelt.
	if _, err := Read(ctx, &decryptingReader{store, keys}, ""); err != nil {
		return Pruned{}, fmt.Errorf("%s: %w", LocationName(location), err)
	}
	return pruneStore(ctx, store, keys, keep, dryRun)
}

func pruneStore(ctx context.Context, store archive.Store, keys atrest.Keys, keep time.Duration, dryRun bool) (p Pruned, err error) {
	p.Snapshots = []string{}
	now := time.Now().Round(0) // strip the monotonic clock, which stops while the machine sleeps
	end := now.Add(pruneTime)
	if !dryRun {
		lock, err := lockLocation(ctx, store, pruneLock)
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
	for files := range slices.Chunk(s.unneeded(), removeBatchSize) {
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

// survey determines which files in a backup location are still needed.
type survey struct {
	store  archive.Store
	keys   atrest.Keys
	now    time.Time               // current time by the location's clock
	files  map[string]archive.File // the blobs, parts and manifests in dirs, by name
	needed map[string]bool         // names of the files that the retained snapshots need
	blobs  map[string][]string     // blob file names, keyed by the name of the part that lists them
}

// storedManifest is a manifest together with its file.
type storedManifest struct {
	*Manifest
	dir  string // the key's directory, or empty for an unencrypted snapshot
	file archive.File
}

// findOld returns the snapshots to remove, oldest first. It adds the files of all other snapshots to s.needed.
func (s *survey) findOld(ctx context.Context, all []storedManifest, keep time.Duration) (old []storedManifest, err error) {
	parts, err := newTextReader(ctx, &decryptingReader{s.store, s.keys}, Text{})
	if err != nil {
		return nil, err
	}
	defer parts.Close()             //nolint:errcheck // Close never fails
	saved := map[string]time.Time{} // by cluster: when its newest complete snapshot older than keep was saved; earlier snapshots can be removed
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

// dirs returns the directories with readable snapshots: "" for unencrypted snapshots, and one directory per key.
func (s *survey) dirs() []string {
	all := []string{""}
	for _, id := range s.keys.IDs() {
		all = append(all, dirOf(id))
	}
	return all
}

// readManifests fills s.files and returns all manifests that are unencrypted or encrypted with one of the keys, oldest
// first.
func (s *survey) readManifests(ctx context.Context) (all []storedManifest, err error) {
	for _, dir := range s.dirs() {
		for _, kind := range []string{blobDir, partDir, manifestDir} {
			if err := s.store.ListFiles(ctx, dir+kind, func(f archive.File) { s.files[f.Name] = f }); err != nil {
				return nil, err
			}
		}
	}
	from := &decryptingReader{s.store, s.keys}
	for _, dir := range s.dirs() {
		for _, f := range s.files {
			file, inDir := strings.CutPrefix(f.Name, dir)
			name, isManifest := snapshotName(file)
			if !inDir || !isManifest {
				continue
			}
			m, err := Read(ctx, from, name)
			if err != nil {
				return nil, err
			}
			all = append(all, storedManifest{m, dir, f})
		}
	}
	slices.SortFunc(all, func(a, b storedManifest) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

// addNeeds adds a snapshot's files to s.needed and reports whether the snapshot is complete.
func (s *survey) addNeeds(m storedManifest, parts *textReader) (complete bool, err error) {
	complete = len(m.Missing) == 0
	add := func(name string) {
		s.needed[name] = true
		_, there := s.files[name]
		complete = complete && there
	}
	for _, hash := range m.State.Parts {
		add(m.dir + partFile(hash))
	}
	for _, hash := range m.BlobList.Parts {
		list := m.dir + partFile(hash)
		add(list)
		if _, known := s.blobs[list]; !known { // cached, because snapshots share most parts
			if s.blobs[list], err = readBlobFiles(parts, hash, m.dir); err != nil {
				return false, err
			}
		}
		for _, name := range s.blobs[list] {
			add(name)
		}
	}
	return complete, nil
}

// readBlobFiles returns the file names of the blobs in one part of a blob list.
func readBlobFiles(parts *textReader, hash, dir string) (names []string, err error) {
	if err := parts.loadPart(hash); err != nil {
		return nil, err
	}
	err = forEachLine(bytes.NewReader(parts.part), func(line []byte) error {
		b, err := parseBlob(line)
		if err == nil {
			names = append(names, dir+blobFile(b.hash))
		}
		return err
	})
	return names, err
}

// unneeded returns the names of the files that no snapshot needs. It omits recent files, which an interrupted save may
// have left for the next save to reuse.
func (s *survey) unneeded() (names []string) {
	for _, dir := range s.dirs() {
		for name, f := range s.files {
			inDir := strings.HasPrefix(name, dir+blobDir) || strings.HasPrefix(name, dir+partDir)
			if inDir && !s.needed[name] && s.now.Sub(f.Modified) > saveLockExpiry {
				names = append(names, name)
			}
		}
	}
	return names
}
