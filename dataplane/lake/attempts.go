package lake

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"cohort/dataplane"
)

// WriteAttempts stores consecutive attempts of the attempt log as one segment. The segment's blob holds JSON lines,
// compressed with zstd.
func WriteAttempts(ctx context.Context, blobs Blobs, attempts []dataplane.Attempt) (s dataplane.Segment, err error) {
	if len(attempts) == 0 {
		return s, errors.New("cannot write an empty segment of the attempt log")
	}
	var b bytes.Buffer
	z, err := zstd.NewWriter(&b, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return s, fmt.Errorf("write segment: %w", err)
	}
	e := json.NewEncoder(z)
	for _, a := range attempts {
		if err := e.Encode(a); err != nil {
			return s, errors.Join(fmt.Errorf("write segment: %w", err), z.Close())
		}
	}
	if err := z.Close(); err != nil {
		return s, fmt.Errorf("write segment: %w", err)
	}
	s.First, s.Last = attempts[0].Seq, attempts[len(attempts)-1].Seq
	s.Hash, s.Bytes, err = blobs.Put(ctx, &b)
	return s, err
}

// maxAttemptBytes is the maximum length of a line in a segment, in bytes.
const maxAttemptBytes = 1 << 20

// ReadAttempts calls visit for each attempt of a segment, from s.First to s.Last. It returns ErrCorrupt unless the blob
// contains exactly these attempts.
func ReadAttempts(ctx context.Context, blobs Blobs, s dataplane.Segment, visit func(dataplane.Attempt) error) (err error) {
	rc, err := blobs.Get(ctx, s.Hash)
	if err != nil {
		return fmt.Errorf("open segment %d to %d: %w", s.First, s.Last, err)
	}
	defer rc.Close() //nolint:errcheck // read only
	defer func() {
		if errors.Is(err, ErrCorrupt) {
			_, _ = io.Copy(io.Discard, rc) // read to EOF: the failed hash check makes a replicated store repair the blob
		}
	}()
	from := &errorReader{Reader: rc}
	z, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return fmt.Errorf("open segment %d to %d: %w", s.First, s.Last, err)
	}
	defer z.Close()
	lines := bufio.NewScanner(z)
	lines.Buffer(nil, maxAttemptBytes)
	next := s.First
	for ; lines.Scan(); next++ {
		var a dataplane.Attempt
		if err := json.Unmarshal(lines.Bytes(), &a); err != nil || a.Seq != next || next > s.Last {
			return fmt.Errorf("%w: attempt log segment %d to %d is corrupt: attempt %d is unreadable or out of sequence", ErrCorrupt, s.First, s.Last, next)
		}
		if err := visit(a); err != nil {
			return err
		}
	}
	if err := lines.Err(); err != nil {
		if from.onlyCorrupt() {
			return fmt.Errorf("%w: read segment %d to %d: %w", ErrCorrupt, s.First, s.Last, err)
		}
		return fmt.Errorf("read segment %d to %d: %w", s.First, s.Last, err)
	}
	if next != s.Last+1 {
		return fmt.Errorf("%w: attempt log segment %d to %d is corrupt: it ends before attempt %d", ErrCorrupt, s.First, s.Last, next)
	}
	_, err = io.Copy(io.Discard, rc) // read to EOF, which triggers the hash check
	return err
}

// errorReader is a reader that remembers its last error.
type errorReader struct {
	io.Reader
	err error
}

func (o *errorReader) Read(p []byte) (int, error) {
	n, err := o.Reader.Read(p)
	o.err = err
	return n, err
}

// onlyCorrupt reports whether no I/O error has occurred, so that a decoder error must be due to corrupt data.
func (o *errorReader) onlyCorrupt() bool {
	return o.err == nil || errors.Is(o.err, io.EOF) || errors.Is(o.err, ErrCorrupt)
}
