package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// Cluster is the cluster that a snapshot is taken of.
type Cluster interface {
	// Snapshot starts a snapshot of the cluster as it is now. The caller closes it.
	Snapshot(ctx context.Context) (*client.Snapshot, error)
	// GetBlob opens a blob. It returns lake.ErrNotFound if the blob does not exist, and the reader returns
	// lake.ErrCorrupt if the blob is corrupt. It may be called concurrently.
	GetBlob(ctx context.Context, hash string) (io.ReadCloser, error)
}

const (
	// maxTransfers is how many blobs are copied at the same time.
	maxTransfers = 8
	// maxTries is the maximum number of times that Save starts a snapshot. It starts over if the leader changes, or if
	// the cluster removes a referenced blob before it is copied, as training does with checkpoints.
	maxTries = 5
)

// errChanged means that the snapshot cannot be completed because the cluster has changed.
var errChanged = errors.New("the cluster changed while the snapshot was taken")

// Report is called after each file with the number of files and bytes so far. The calls come from
// several goroutines, but one at a time. It must not block, since the other transfers wait for it.
type Report func(files int, bytes int64)

// Saved describes a snapshot that was saved.
type Saved struct {
	*Manifest
	Files int   // number of files that were added
	Added int64 // their size in bytes
	// Beside is set if SaveTo kept an existing zip file. It is the path where the incomplete snapshot was saved
	// instead.
	Beside string
}

// Backup returns the record that the cluster stores for a snapshot saved to location.
func (s Saved) Backup(location string) wire.Backup {
	return wire.Backup{Taken: s.Taken, Index: s.Index, To: LocationName(location), Bytes: s.Bytes}
}

// Save takes a snapshot of the cluster and stores the files that are missing or corrupt. An error never affects earlier
// snapshots. If the error wraps ErrIncomplete, the snapshot was still saved, and the result describes it.
func Save(ctx context.Context, from Cluster, to Writer, report Report) (Saved, error) {
	s := &saver{from: from, to: to, report: report, unverified: map[string]bool{}, stored: map[string]int64{}}
	for _, prefix := range []string{blobDir, partDir} {
		if err := to.List(ctx, prefix, func(name string, _ int64) { s.unverified[name] = true }); err != nil {
			return Saved{}, err
		}
	}
	var before []wire.LostBlob
	for try := 1; ; try++ {
		m, err := s.storeFiles(ctx)
		if err != nil {
			if !errors.Is(err, errChanged) || try == maxTries || ctx.Err() != nil {
				return Saved{}, err
			}
			continue
		}
		// A blob may be missing only because it was deleted during this try. It counts as lost if it was missing in the
		// previous try too.
		lost := slices.ContainsFunc(m.Missing, func(b wire.LostBlob) bool { return slices.Contains(before, b) })
		switch {
		case len(m.Missing) == 0 || lost:
			return s.storeManifest(ctx, m)
		case try == maxTries:
			return Saved{}, fmt.Errorf("%w: %s no longer exists", errChanged, m.Missing[0].What)
		}
		before = m.Missing
	}
}

// saver saves one snapshot. It is reused when the save starts over, so that no file is stored twice.
type saver struct {
	from   Cluster
	to     Writer
	report Report

	mu         sync.Mutex       // guards the fields below
	unverified map[string]bool  // names of the files from earlier saves that have not been read yet
	stored     map[string]int64 // sizes of the files that this save has stored or verified, by name
	files      int
	added      int64
	corrupt    map[string]bool // blobs that were corrupt when they were last read
}

// storeFiles takes a snapshot and stores all of its files but the manifest.
func (s *saver) storeFiles(ctx context.Context) (*Manifest, error) {
	snapshot, err := s.from.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	defer snapshot.Close() //nolint:errcheck // read only
	m := &Manifest{Format: Format, SnapshotPoint: snapshot.SnapshotPoint}
	if err := m.checkLevel(); err != nil {
		return nil, err
	}
	s.corrupt = map[string]bool{}
	v, err := s.saveAndLoadState(ctx, m, snapshot.State)
	if err != nil {
		return nil, err
	}
	// Checkpoints are copied first, since training may remove them at any time.
	hashes := slices.Concat(m.Checkpoints, snapshot.Hashes)
	for _, some := range [][]string{m.Checkpoints, snapshot.Hashes} {
		if err := forEachBlob(ctx, some, s.reuseOrCopyBlob); err != nil {
			return nil, err
		}
	}
	held := make(map[string]bool, len(hashes))
	for _, hash := range hashes {
		_, held[hash] = s.storedSize(blobFile(hash))
	}
	if m.Missing, err = s.findMissing(ctx, v, m, held); err != nil {
		return nil, err
	}
	m.Corrupt = slices.Sorted(maps.Keys(s.corrupt))
	return m, s.saveBlobList(ctx, m, held)
}

func (s *saver) storeManifest(ctx context.Context, m *Manifest) (Saved, error) {
	text, err := m.encode()
	if err == nil {
		err = s.to.Put(ctx, manifestDir+m.Name+manifestSuffix, bytes.NewReader(text))
	}
	if err != nil {
		return Saved{}, err
	}
	return Saved{Manifest: m, Files: s.files, Added: s.added}, m.Incomplete()
}

// saveAndLoadState stores the serialized state, records it in m.State, and returns the decoded state.
func (s *saver) saveAndLoadState(ctx context.Context, m *Manifest, text io.Reader) (v *state.View, err error) {
	r, w := io.Pipe()
	loaded := state.New()
	var loader errgroup.Group
	loader.Go(func() error {
		defer io.Copy(io.Discard, r) //nolint:errcheck // it only keeps the writer from blocking
		return loaded.Restore(r)
	})
	m.State, m.Bytes, err = s.saveState(ctx, io.TeeReader(text, w))
	_ = w.Close() // Close of a pipe never fails
	if loadErr := loader.Wait(); err == nil && loadErr != nil {
		err = fmt.Errorf("read the state to check the snapshot: %w", loadErr)
	}
	return loaded.Read(), err
}

// put stores a file and reports the progress.
func (s *saver) put(ctx context.Context, name string, r io.Reader) error {
	counted := &countReader{r: r}
	if err := s.to.Put(ctx, name, counted); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stored[name] = counted.n
	s.files++
	s.added += counted.n
	if s.report != nil {
		s.report(s.files, s.added)
	}
	return nil
}

type countReader struct {
	r io.Reader
	n int64
}

func (c *countReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}

// reuse reports whether the backup location has an intact copy of a file, whose SHA-256 must be hash. It reads a file
// from an earlier save to verify it. An unreadable file counts as corrupt, so the only error is that of ctx.
func (s *saver) reuse(ctx context.Context, name, hash string) (bool, error) {
	s.mu.Lock()
	_, intact := s.stored[name]
	unverified := s.unverified[name]
	s.mu.Unlock()
	if intact || !unverified {
		return intact, nil
	}
	size, readErr := copyFile(ctx, s.to, name, hash, io.Discard)
	if err := ctx.Err(); err != nil {
		return false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.unverified, name)
	if readErr == nil {
		s.stored[name] = size
	}
	return readErr == nil, nil
}

// storedSize returns the size of a file that this save has stored or verified, and whether there is such a file.
func (s *saver) storedSize(name string) (int64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	size, ok := s.stored[name]
	return size, ok
}

// saveState stores the state's JSON lines, and returns their Text and compressed size in bytes. A truncated state means
// that the leader has changed, so the error then wraps errChanged.
func (s *saver) saveState(ctx context.Context, r io.Reader) (Text, int64, error) {
	w, err := newTextWriter(ctx, s)
	if err != nil {
		return Text{}, 0, err
	}
	complete := false
	writeErr := error(nil)
	err = forEachLine(r, func(line []byte) error {
		complete = state.IsLastLine(line)
		writeErr = w.addLine(line)
		return writeErr
	})
	text, finishErr := w.finish()
	switch {
	case writeErr != nil || finishErr != nil:
		return text, 0, errors.Join(writeErr, finishErr)
	case err != nil:
		return text, 0, fmt.Errorf("%w: %w", errChanged, err)
	case !complete:
		return text, 0, fmt.Errorf("%w: the state is truncated", errChanged)
	}
	return text, w.compressedBytes, nil
}

// reuseOrCopyBlob stores a blob that has no intact copy in the backup. It skips a blob that the cluster has lost.
func (s *saver) reuseOrCopyBlob(ctx context.Context, hash string) error {
	if ok, err := s.reuse(ctx, blobFile(hash), hash); ok || err != nil {
		return err
	}
	if err := s.copyBlob(ctx, hash); !isLost(err) {
		return err
	}
	return nil
}

// copyBlob stores a blob. If the blob is already stored, it only reads the cluster's copy, to verify it. It retries a
// corrupt blob once, since a coordinator that reads a corrupt blob replaces it with another coordinator's copy.
func (s *saver) copyBlob(ctx context.Context, hash string) error {
	err := s.copyBlobOnce(ctx, hash)
	if errors.Is(err, lake.ErrCorrupt) {
		err = s.copyBlobOnce(ctx, hash)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.corrupt, hash)
	if errors.Is(err, lake.ErrCorrupt) {
		s.corrupt[hash] = true
	}
	return err
}

func (s *saver) copyBlobOnce(ctx context.Context, hash string) error {
	there, err := s.reuse(ctx, blobFile(hash), hash)
	if err != nil {
		return err
	}
	r, err := s.from.GetBlob(ctx, hash)
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // read only
	if there {
		_, err := io.Copy(io.Discard, r)
		return err
	}
	return s.put(ctx, blobFile(hash), r)
}

// saveBlobList stores the list of the blobs that the snapshot has, and adds their number and size
// to the manifest.
func (s *saver) saveBlobList(ctx context.Context, m *Manifest, held map[string]bool) error {
	w, err := newTextWriter(ctx, s)
	if err != nil {
		return err
	}
	m.Blobs = 0
	for _, hash := range slices.Sorted(maps.Keys(held)) {
		if !held[hash] {
			continue
		}
		size, _ := s.storedSize(blobFile(hash))
		m.Blobs++
		m.Bytes += size
		if err := w.addLine(fmt.Appendf(nil, "%s %d\n", hash, size)); err != nil {
			return errors.Join(err, w.zstd.Close())
		}
	}
	m.BlobList, err = w.finish()
	m.Bytes += w.compressedBytes
	return err
}
