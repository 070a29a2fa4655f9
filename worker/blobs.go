package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"log/slog"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/sleep"
	"cohort/worker/train"
)

// retryingBlobs wraps a blob store and retries each call while the store is unreachable, so that tasks survive a
// coordinator restart.
type retryingBlobs struct {
	blobs lake.Blobs
	log   *slog.Logger
}

var _ lake.Blobs = (*retryingBlobs)(nil)

// maxInternalErrors is the number of internal store errors (a full disk, for example) at which retry gives up.
const maxInternalErrors = 5

// retry calls f until it succeeds, fails permanently, or ctx ends. It reports the time lost to failed attempts to
// train.AddWait.
func (p *retryingBlobs) retry(ctx context.Context, what string, f func() error) error {
	var b backoff
	var waited time.Duration
	defer func() { train.AddWait(ctx, waited) }()
	begin := time.Now()
	for internal := 0; ; {
		waited = time.Since(begin)
		err := f()
		if err == nil || isPermanent(err) {
			return err
		}
		if e, ok := errors.AsType[*wire.Error](err); ok && e.Code == wire.CodeInternal {
			internal++
			if internal == maxInternalErrors {
				return err
			}
		}
		if ctx.Err() == nil {
			p.log.Warn("cannot reach the blob store yet", "doing", what, "error", err)
		}
		if !b.wait(ctx) {
			return fmt.Errorf("%w (%w)", err, context.Cause(ctx))
		}
	}
}

// isPermanent reports whether retrying is pointless after err: a final response from the store, a local file system
// error, or a missing or corrupt blob.
func isPermanent(err error) bool {
	_, local := errors.AsType[*fs.PathError](err)
	return local || isFinal(err) || errors.Is(err, lake.ErrNotFound) || errors.Is(err, lake.ErrCorrupt)
}

// Put implements lake.Blobs. If r is not seekable, Put reads it into memory first so that it can retry.
func (p *retryingBlobs) Put(ctx context.Context, r io.Reader) (hash string, size int64, err error) {
	seeker, ok := r.(io.ReadSeeker)
	if !ok {
		all, err := io.ReadAll(r)
		if err != nil {
			return "", 0, err
		}
		seeker = bytes.NewReader(all)
	}
	start, err := seeker.Seek(0, io.SeekCurrent)
	if err != nil {
		return "", 0, err
	}
	err = p.retry(ctx, "put", func() (err error) {
		if _, err = seeker.Seek(start, io.SeekStart); err == nil {
			// The struct hides Close, so that the file stays open between tries.
			hash, size, err = p.blobs.Put(ctx, struct{ io.ReadSeeker }{seeker})
		}
		return err
	})
	return hash, size, err
}

// Get implements lake.Blobs. If the connection is lost, the reader reconnects and resumes at the same offset.
func (p *retryingBlobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	rc, err := p.open(ctx, hash)
	if err != nil {
		return nil, err
	}
	return &retryingReader{ctx: ctx, store: p, hash: hash, rc: rc}, nil
}

func (p *retryingBlobs) open(ctx context.Context, hash string) (rc io.ReadCloser, err error) {
	err = p.retry(ctx, "get", func() (err error) {
		rc, err = p.blobs.Get(ctx, hash)
		return err
	})
	if err != nil {
		return nil, err
	}
	return lake.Verify(rc, hash), nil
}

// retryingReader reads a blob from start to end, reconnecting as often as necessary.
type retryingReader struct {
	ctx    context.Context //nolint:containedctx // the context passed to Get, because Read takes none
	store  *retryingBlobs
	hash   string
	rc     io.ReadCloser
	offset int64        // bytes read so far
	sum    maphash.Hash // hash of the bytes read so far
	failed error        // error from reopen, kept so that a later Read does not return a false EOF
}

// Verifies reports whether the reader checks its bytes against hash. The last connection verifies the whole blob, and
// reopen checks that the bytes it skips match the bytes already returned.
func (r *retryingReader) Verifies(hash string) bool { return hash == r.hash }

// Read implements io.Reader. It reconnects if the connection is lost.
func (r *retryingReader) Read(b []byte) (int, error) {
	for r.failed == nil {
		n, err := r.rc.Read(b)
		r.offset += int64(n)
		_, _ = r.sum.Write(b[:n]) // never fails
		if err == nil || errors.Is(err, io.EOF) || r.isPermanent(err) {
			return n, err
		}
		if n > 0 {
			return n, nil // the next call gets the error again
		}
		r.failed = r.reopen(err)
	}
	return 0, r.failed
}

func (r *retryingReader) isPermanent(err error) bool { return isPermanent(err) || r.ctx.Err() != nil }

// reopen reconnects and skips the bytes that were already read.
func (r *retryingReader) reopen(err error) error {
	for !r.isPermanent(err) && sleep.For(r.ctx, minBackoff) {
		r.store.log.Warn("lost the connection to the blob store while reading", "at", r.offset, "error", err)
		_ = r.rc.Close()
		var rc io.ReadCloser
		if rc, err = r.store.open(r.ctx, r.hash); err != nil {
			r.rc = io.NopCloser(bytes.NewReader(nil))
			return err
		}
		r.rc = rc
		var skipped maphash.Hash
		skipped.SetSeed(r.sum.Seed())
		if _, err = io.CopyN(&skipped, rc, r.offset); err != nil {
			continue
		}
		if skipped.Sum64() != r.sum.Sum64() {
			return fmt.Errorf("%w: after reconnecting, the bytes already read from blob %s have changed", lake.ErrCorrupt, r.hash)
		}
		return nil
	}
	return err
}

func (r *retryingReader) Close() error { return r.rc.Close() }

// Has implements lake.Blobs.
func (p *retryingBlobs) Has(ctx context.Context, hash string) (ok bool, err error) {
	err = p.retry(ctx, "has", func() (err error) {
		ok, err = p.blobs.Has(ctx, hash)
		return err
	})
	return ok, err
}
