package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/panics"
)

// blob is an entry of a snapshot's list of blobs.
type blob struct {
	hash string
	size int64 // bytes
}

// readBlobList reads the list of a snapshot's blobs.
func readBlobList(ctx context.Context, from Reader, m *Manifest) (all []blob, err error) {
	r, err := newTextReader(ctx, from, m.BlobList)
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // Close never fails
	err = forEachLine(r, func(line []byte) error {
		b, err := parseBlob(line)
		if err != nil {
			return fmt.Errorf("line %d: %w", len(all)+1, err)
		}
		all = append(all, b)
		return nil
	})
	return all, err
}

// parseBlob parses a line of a list of blobs.
func parseBlob(line []byte) (b blob, err error) {
	if _, err := fmt.Sscanf(string(line), "%64s %d\n", &b.hash, &b.size); err != nil || !lake.ValidHash(b.hash) {
		return b, fmt.Errorf("%w: the list of blobs cannot be read", ErrCorrupt)
	}
	return b, nil
}

// Tokens lists the tokens in a snapshot. They are not restored, because some may have been revoked since the snapshot
// was taken.
func Tokens(ctx context.Context, from Reader, m *Manifest) ([]*wire.Token, error) {
	v, err := loadState(ctx, from, m)
	if err != nil {
		return nil, err
	}
	return v.Tokens(nil), nil
}

// Check reads all files of a snapshot. If a file is corrupt, the error names it and wraps ErrCorrupt. If the state
// needs blobs that the snapshot lacks, the error wraps ErrIncomplete. Check fills in m.Missing if it is empty, because
// previous releases did not set it.
func Check(ctx context.Context, from Reader, m *Manifest, report Report) error {
	v, err := loadState(ctx, from, m)
	if err != nil {
		return err
	}
	blobs, err := readBlobList(ctx, from, m)
	if err != nil {
		return err
	}
	counted := &counter{report: report}
	err = forEachBlob(ctx, blobs, func(ctx context.Context, b blob) error {
		n, err := copyFile(ctx, from, blobFile(b.hash), b.hash, io.Discard)
		counted.add(n)
		return err
	})
	if err == nil && len(m.Missing) == 0 {
		m.Missing, err = listMissing(ctx, from, v, blobs)
	}
	if err != nil {
		return err
	}
	return m.Incomplete()
}

// loadState reads the state in the same way as a coordinator that restores it.
func loadState(ctx context.Context, from Reader, m *Manifest) (*state.View, error) {
	if err := m.checkLevel(); err != nil {
		return nil, err
	}
	r, err := newTextReader(ctx, from, m.State)
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // Close never fails
	s := state.New()
	if err := s.Restore(r); err != nil {
		if errors.Is(err, ErrCorrupt) || errors.Is(err, state.ErrNewer) || ctx.Err() != nil {
			return nil, err
		}
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if _, err := io.Copy(io.Discard, r); err != nil { // the checksum is verified only at EOF
		return nil, err
	}
	return s.Read(), nil
}

// forEachBlob calls visit for each blob or hash, with up to maxTransfers concurrent calls. The first error cancels the context
// of the other calls and is returned. It returns nil only if every blob was visited.
func forEachBlob[B blob | string](ctx context.Context, all []B, visit func(ctx context.Context, b B) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxTransfers)
	for _, b := range all {
		if err := ctx.Err(); err != nil {
			return cmp.Or(group.Wait(), err)
		}
		group.Go(func() error { return panics.Catch(ctx, func() error { return visit(ctx, b) }) })
	}
	return group.Wait()
}

// counter adds up files and bytes, and passes the sums to a Report.
type counter struct {
	report Report

	mu    sync.Mutex // guards the fields below
	files int
	bytes int64
}

func (c *counter) add(n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.files++
	c.bytes += n
	if c.report != nil {
		c.report(c.files, c.bytes)
	}
}

// Target is the cluster that a snapshot is restored to. HasBlob and PutBlob are called from several
// goroutines.
type Target interface {
	// CheckRestore returns an error unless the cluster is empty.
	CheckRestore(ctx context.Context) error
	// ForgetRecords tells the cluster to erase students. It is called before Restore, whose state may contain them.
	ForgetRecords(ctx context.Context, students []wire.ForgottenStudent) error
	HasBlob(ctx context.Context, hash string) (bool, error)
	// PutBlob stores a blob durably. It calls open for each attempt to read the blob's content from
	// its beginning.
	PutBlob(ctx context.Context, hash string, open func() (io.ReadCloser, error)) error
	// Restore replaces the cluster's state. index is the Raft index at which the snapshot was taken. hash and size are
	// the SHA-256 and length of the serialized state. Restore calls open for each attempt to read that state from the
	// beginning.
	Restore(
		ctx context.Context, index uint64, hash string, size int64, open func() (io.ReadCloser, error),
	) (wire.RestoreReply, error)
}

// Restore restores a snapshot to an empty cluster. It verifies the entire snapshot before it changes anything, and
// rejects an incomplete snapshot with ErrIncomplete. The state is sent last, so a failed restore leaves the cluster
// empty and can be retried.
//
// Students who were erased after the snapshot was taken are erased again. Restore reads them from the backup location;
// the parameter more lists additional students to erase.
func Restore(ctx context.Context, from Reader, m *Manifest, more []wire.ForgottenStudent, to Target, report Report) (wire.RestoreReply, error) {
	return restoreSnapshot(ctx, from, m, more, to, report, false)
}

// RestoreIncomplete is like Restore, but also accepts an incomplete snapshot.
func RestoreIncomplete(ctx context.Context, from Reader, m *Manifest, more []wire.ForgottenStudent, to Target, report Report) (wire.RestoreReply, error) {
	return restoreSnapshot(ctx, from, m, more, to, report, true)
}

func restoreSnapshot(
	ctx context.Context, from Reader, m *Manifest, more []wire.ForgottenStudent, to Target, report Report, acceptIncomplete bool,
) (r wire.RestoreReply, err error) {
	if err := to.CheckRestore(ctx); err != nil {
		return r, err
	}
	if err := Check(ctx, from, m, nil); err != nil && (!acceptIncomplete || !errors.Is(err, ErrIncomplete)) {
		return r, err
	}
	forgotten, err := ReadForgotten(ctx, from)
	if err != nil {
		return r, err
	}
	forgotten = append(forgotten, more...)
	if len(forgotten) > 0 {
		if err := to.ForgetRecords(ctx, forgotten); err != nil {
			return r, err
		}
	}
	blobs, err := readBlobList(ctx, from, m)
	if err != nil {
		return r, err
	}
	counted := &counter{report: report}
	err = forEachBlob(ctx, blobs, func(ctx context.Context, b blob) error {
		has, err := to.HasBlob(ctx, b.hash)
		if err == nil && !has {
			err = to.PutBlob(ctx, b.hash, func() (io.ReadCloser, error) { return from.Open(ctx, blobFile(b.hash)) })
		}
		counted.add(b.size)
		return err
	})
	if err != nil {
		return r, err
	}
	open := func() (io.ReadCloser, error) { return newTextReader(ctx, from, m.State) }
	return to.Restore(ctx, m.Index, m.State.SHA256, m.State.Bytes, open)
}
