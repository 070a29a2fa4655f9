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

// Blobs returns the cluster's blob store. The optional arguments are sentinel errors for the store to wrap: the first
// if Get finds no blob, and the second if a blob's content does not match its hash.
func (c *Client) Blobs(known ...error) *Blobs {
	b := &Blobs{c: c, path: "/v1/blobs/", altered: errCorruptBlob}
	if len(known) > 0 {
		b.missing = known[0]
	}
	if len(known) > 1 {
		b.altered = known[1]
	}
	return b
}

var errCorruptBlob = errors.New("blob is corrupt")

// Put uploads the content of r under its hash. The blob is durable when Put returns. If r cannot seek, it is first
// copied to a temporary file, because the hash must be sent before the content.
func (b *Blobs) Put(ctx context.Context, r io.Reader) (hash string, size int64, err error) {
	seeker, ok := r.(io.ReadSeeker)
	if !ok {
		f, err := atrest.CopyToTemp("", r)
		if err != nil {
			return "", 0, fmt.Errorf("copy the upload to a temporary file: %w", err)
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

// PutHashed is like Put for a caller that already knows the hash and size of r. The coordinator rejects content that
// does not match the hash.
func (b *Blobs) PutHashed(ctx context.Context, hash string, size int64, r io.ReadSeeker) error {
	return b.sendFrom(ctx, hash, size, r, 0)
}

// sendFrom uploads the content of r, starting at offset start.
func (b *Blobs) sendFrom(ctx context.Context, hash string, size int64, r io.ReadSeeker, start int64) error {
	return b.send(ctx, hash, size, func() (io.ReadCloser, error) {
		if _, err := r.Seek(start, io.SeekStart); err != nil {
			return nil, fmt.Errorf("upload: %w", err)
		}
		return io.NopCloser(r), nil // the caller closes r
	})
}

// Send durably stores a blob whose hash is known. It calls open for each try to get the content.
func (b *Blobs) Send(ctx context.Context, hash string, open func() (io.ReadCloser, error)) error {
	return b.send(ctx, hash, 0, open)
}

// send uploads a blob whose hash is known. size is 0 if the blob is empty or its size is unknown.
func (b *Blobs) send(ctx context.Context, hash string, size int64, open func() (io.ReadCloser, error)) error {
	resp, err := b.c.send(ctx, call{ //nolint:bodyclose // closed by closeResponse
		method: http.MethodPut, path: b.path + hash, length: size,
		body: func() (io.Reader, error) { return open() },
	})
	if err != nil {
		return err
	}
	return closeResponse(resp.Body)
}

// Get opens a blob. The reader verifies the hash at EOF.
func (b *Blobs) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	r, err := b.c.send(ctx, call{method: http.MethodGet, path: b.path + escapePath(hash)}) //nolint:bodyclose // the caller closes the body
	if err != nil {
		var reply *wire.Error
		if errors.As(err, &reply) && reply.Code == wire.CodeNotFound && b.missing != nil {
			return nil, fmt.Errorf("%w: %s", b.missing, hash)
		}
		return nil, err
	}
	return &verifyingReader{r.Body, sha256.New(), hash, b.altered}, nil
}

// verifyingReader is a reader that returns an error at EOF if the content does not match the expected hash.
type verifyingReader struct {
	io.ReadCloser
	sum      hash.Hash
	want     string
	mismatch error
}

// Verifies reports whether the reader verifies its content against hash, in which case the caller need not hash it
// again.
func (c *verifyingReader) Verifies(hash string) bool { return hash == c.want }

func (c *verifyingReader) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	c.sum.Write(p[:n])
	if errors.Is(err, io.EOF) {
		if got := hex.EncodeToString(c.sum.Sum(nil)); got != c.want {
			return n, fmt.Errorf("%w: requested %s, but the downloaded content has the hash %s", c.mismatch, c.want, got)
		}
	}
	return n, err
}

// Has reports whether the blob exists.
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

// closeResponse drains up to 64 KiB of a response body and closes it, so that the connection can be reused.
func closeResponse(body io.ReadCloser) error {
	_, _ = io.CopyN(io.Discard, body, 1<<16) // an error only prevents reuse of the connection
	return body.Close()
}
