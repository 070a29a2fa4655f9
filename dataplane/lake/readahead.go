package lake

import (
	"context"
	"io"
)

// GetAhead buffers up to aheadPieces pieces of aheadBytes bytes each.
const (
	aheadPieces = 4
	aheadBytes  = 256 << 10
)

// GetAhead is like Blobs.Get, but a goroutine fetches and hashes the bytes ahead of the reader. It is for callers that
// spend much CPU time on each byte. Closing the reader stops the goroutine.
func GetAhead(ctx context.Context, b Blobs, hash string) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	rc, err := b.Get(ctx, hash)
	if err != nil {
		cancel()
		return nil, err
	}
	r := &aheadReader{from: rc, cancel: cancel, full: make(chan []byte, aheadPieces), free: make(chan []byte, aheadPieces)}
	for range aheadPieces {
		r.free <- nil
	}
	go func() {
		defer close(r.full)
		r.err = r.fetch(ctx)
	}()
	return r, nil
}

// aheadReader is the reader that GetAhead returns.
type aheadReader struct {
	from       io.ReadCloser
	cancel     context.CancelFunc
	full, free chan []byte
	err        error // returned after the last piece; set before full is closed

	piece []byte // the piece that is being read
	at    int
}

// fetch reads the blob piece by piece into r.full. It returns the first error, which is io.EOF at the end of the blob.
func (r *aheadReader) fetch(ctx context.Context) (err error) {
	for err == nil {
		var piece []byte
		select {
		case piece = <-r.free:
		case <-ctx.Done():
			return ctx.Err()
		}
		if piece == nil {
			piece = make([]byte, aheadBytes)
		}
		filled := 0
		for n := 0; filled < aheadBytes && err == nil; filled += n {
			n, err = r.from.Read(piece[filled:aheadBytes])
		}
		r.full <- piece[:filled]
	}
	return err
}

// Read implements io.Reader.
func (r *aheadReader) Read(p []byte) (int, error) {
	for r.at == len(r.piece) {
		if r.piece != nil {
			r.free <- r.piece
		}
		var more bool
		r.at = 0
		r.piece, more = <-r.full
		if !more {
			return 0, r.err
		}
	}
	n := copy(p, r.piece[r.at:])
	r.at += n
	return n, nil
}

// Close implements io.Closer.
func (r *aheadReader) Close() error {
	r.cancel()
	for range r.full { // wait until the goroutine has ended
	}
	return r.from.Close()
}
