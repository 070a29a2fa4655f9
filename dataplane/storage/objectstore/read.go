package objectstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
)

// Read returns a reader for n bytes of an object, starting at offset off. A negative n reads to the end. An empty
// version matches any version. If the connection breaks, the reader resumes with the same version.
func (b *Bucket) Read(ctx context.Context, name, version string, off, n int64) (io.ReadCloser, error) {
	r := &reader{ctx: ctx, service: b.service, name: b.prefix + name, version: version, at: off, end: -1, attempt: 1}
	if n >= 0 {
		r.end = off + n
	}
	if err := r.open(); err != nil {
		return nil, err
	}
	return r, nil
}

type reader struct {
	ctx     context.Context //nolint:containedctx // io.Reader's Read takes no context
	service service
	name    string
	version string // the version being read; if none was requested, the first response sets it
	at, end int64  // offset of the next byte, and the exclusive end; end is negative if unknown
	body    io.ReadCloser
	broken  error // the error that broke the connection, or nil
	attempt int   // number of connections since the last byte arrived
}

// open requests the bytes that are still missing.
func (r *reader) open() error {
	header := http.Header{}
	switch {
	case r.end >= 0:
		header.Set("Range", fmt.Sprintf("bytes=%d-%d", r.at, r.end-1))
	case r.at > 0:
		header.Set("Range", fmt.Sprintf("bytes=%d-", r.at))
	}
	answer, version, err := r.service.read(r.ctx, r.name, r.version, header)
	if err != nil {
		return err
	}
	switch {
	case r.version != "" && version != "" && version != r.version: // some servers ignore the requested version
		err = &Error{Kind: Changed, Text: "the object has changed"}
	case len(header["Range"]) > 0 && answer.StatusCode != http.StatusPartialContent:
		err = &Error{Kind: Refused, Text: "the server does not support range requests"}
	}
	if err != nil {
		_ = answer.Body.Close() // read only
		return err
	}
	r.body = answer.Body
	r.version = cmp.Or(version, r.version)
	if r.end < 0 && answer.ContentLength >= 0 {
		r.end = r.at + answer.ContentLength
	}
	return nil
}

func (r *reader) Read(p []byte) (int, error) {
	if r.broken != nil {
		if err := r.resume(); err != nil {
			return 0, err
		}
	}
	n, err := r.body.Read(p)
	r.at += int64(n)
	if n > 0 {
		r.attempt = 1
	}
	if _, ok := errors.AsType[*Error](err); err != nil && err != io.EOF && !ok { //nolint:errorlint // only an unwrapped io.EOF is a normal end
		r.broken = err // the next call resumes
		return n, nil
	}
	return n, err
}

// resume requests the rest of the object after the connection has broken.
func (r *reader) resume() error {
	switch {
	case r.at == r.end:
		return io.EOF
	case r.ctx.Err() != nil:
		return cancellationError(r.ctx)
	case r.attempt >= r.service.maxAttempts() || r.version == "":
		return connectionError(r.broken)
	}
	_ = r.body.Close() // read only
	if err := waitForRetry(r.ctx, r.attempt, 0); err != nil {
		return err
	}
	r.attempt++
	if err := r.open(); err != nil {
		return err
	}
	r.broken = nil
	return nil
}

func (r *reader) Close() error { return r.body.Close() }
