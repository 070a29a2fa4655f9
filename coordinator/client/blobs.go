package client

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"

	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

// Blobs is the coordinators' blob store, over HTTP.
type Blobs struct {
	c       *Client
	path    string
	missing error
	altered error
}

// Blobs returns the cluster's blob store. The first error known is wrapped by Get's
// when no blob has the hash, the second by a reader's when the bytes have not.
func (c *Client) Blobs(known ...error) *Blobs {
	b := &Blobs{c: c, path: "/v1/blobs/", altered: errAltered}
	if len(known) > 0 {
		b.missing = known[0]
	}
	if len(known) > 1 {
		b.altered = known[1]
	}
	return b
}

var errAltered = errors.New("blob is corrupt")

// Put uploads what r gives under its hash; the blob is durable when it returns.
// A reader that can't seek is kept in a temporary file first, since the hash
// goes ahead of the bytes.
func (b *Blobs) Put(ctx context.Context, r io.Reader) (hash string, size int64, err error) {
	seeker, ok := r.(io.ReadSeeker)
	if !ok {
		f, err := atrest.CopyToTemp("", r)
		if err != nil {
			return "", 0, fmt.Errorf("keep upload: %w", err)
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		seeker = f.Reader()
	}
	return b.put(ctx, seeker)
}

func (b *Blobs) put(ctx context.Context, r io.ReadSeeker) (string, int64, error) {
	start, err := r.Seek(0, io.SeekCurrent)
	if err != nil {
		return "", 0, fmt.Errorf("upload: %w", err)
	}
	h := sha256.New()
	size, err := io.Copy(h, r)
	if err != nil {
		return "", 0, fmt.Errorf("read upload: %w", err)
	}
	hash := hex.EncodeToString(h.Sum(nil))
	return hash, size, b.sendFrom(ctx, hash, size, r, start)
}

// PutHashed is Put for a caller that knows the hash and the size of all of r. The coordinator rejects content with another hash.
func (b *Blobs) PutHashed(ctx context.Context, hash string, size int64, r io.ReadSeeker) error {
	return b.sendFrom(ctx, hash, size, r, 0)
}

// sendFrom uploads the bytes of r from an offset on.
func (b *Blobs) sendFrom(ctx context.Context, hash string, size int64, r io.ReadSeeker, start int64) error {
	return b.send(ctx, hash, size, func() (io.ReadCloser, error) {
		if _, err := r.Seek(start, io.SeekStart); err != nil {
			return nil, fmt.Errorf("upload: %w", err)
		}
		return io.NopCloser(r), nil // the caller closes r
	})
}

// Send stores a blob whose hash is known, durably; open gives its bytes, anew for each try.
func (b *Blobs) Send(ctx context.Context, hash string, open func() (io.ReadCloser, error)) error {
	return b.send(ctx, hash, 0, open)
}

// send uploads the bytes of a known hash; size 0 is unknown, or none.
func (b *Blobs) send(ctx context.Context, hash string, size int64, open func() (io.ReadCloser, error)) error {
	answer, err := b.c.send(ctx, call{ //nolint:bodyclose // closeAnswer does it
		method: http.MethodPut, path: b.path + hash, length: size,
		body: func() (io.Reader, error) { return open() },
	})
	if err != nil {
		return err
	}
	return closeAnswer(answer.Body)
}

// Get opens a blob; the reader checks the hash at the end.
func (b *Blobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	r, err := b.c.send(ctx, call{method: http.MethodGet, path: b.path + escapePath(hash)}) //nolint:bodyclose // the caller closes what is returned
	if err != nil {
		var reply *wire.Error
		if errors.As(err, &reply) && reply.Code == wire.CodeNotFound && b.missing != nil {
			return nil, fmt.Errorf("%w: %s", b.missing, hash)
		}
		return nil, err
	}
	return &checked{r.Body, sha256.New(), hash, b.altered}, nil
}

// checked fails at the end of a blob whose bytes do not have its hash.
type checked struct {
	io.ReadCloser
	sum  hash.Hash
	want string
	not  error
}

// Verifies reports whether the bytes are checked against a hash, so that the caller need not compute it again.
func (c *checked) Verifies(hash string) bool { return hash == c.want }

func (c *checked) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	c.sum.Write(p[:n])
	if errors.Is(err, io.EOF) {
		if got := hex.EncodeToString(c.sum.Sum(nil)); got != c.want {
			return n, fmt.Errorf("%w: requested %s, but the downloaded content has the hash %s", c.not, c.want, got)
		}
	}
	return n, err
}

// Has reports whether the blob is there.
func (b *Blobs) Has(ctx context.Context, hash string) (bool, error) {
	r, err := b.c.send(ctx, call{method: http.MethodHead, path: b.path + escapePath(hash)})
	var reply *wire.Error
	switch {
	case err == nil:
		return true, r.Body.Close()
	case errors.As(err, &reply) && reply.Code == wire.CodeNotFound:
		return false, nil
	}
	return false, err
}

// closeAnswer closes the body of an answer. It reads what is left of a short one: otherwise the connection
// would end, too, and the next request would need another one.
func closeAnswer(body io.ReadCloser) error {
	_, _ = io.CopyN(io.Discard, body, 1<<16) // an error ends the connection, nothing else
	return body.Close()
}
