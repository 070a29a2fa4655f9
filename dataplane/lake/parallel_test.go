package lake

import (
	"context"
	"errors"
	"io"
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestWriteInParallel_ReturnsHashesByPart(t *testing.T) {
	t.Parallel()
	blobs := [][]byte{[]byte("a"), nil, []byte("b"), []byte("c"), nil}
	got, err := writeInParallel(t.Context(), NewMemory(), len(blobs), 0, func() func(int) ([]byte, error) {
		return func(k int) ([]byte, error) { return blobs[k], nil }
	})
	if d := cmp.Diff([]string{Hash(blobs[0]), "", Hash(blobs[2]), Hash(blobs[3]), ""}, got); err != nil || d != "" {
		t.Errorf("error %v, hashes:\n%s", err, d)
	}
}

// failingStore fails each Put with an error.
type failingStore struct {
	Blobs
	err error
}

func (s failingStore) Put(context.Context, io.Reader) (string, int64, error) { return "", 0, s.err }

func TestWriteInParallel_ReturnsTheCause(t *testing.T) {
	t.Parallel()
	cause := errors.New("cause")
	for name, c := range map[string]struct {
		store  Blobs
		encode error
	}{"store": {failingStore{err: cause}, nil}, "encoder": {NewMemory(), cause}} {
		_, err := writeInParallel(t.Context(), c.store, 100, 0, func() func(int) ([]byte, error) {
			return func(k int) ([]byte, error) {
				if k < 3 {
					return []byte("part"), nil
				}
				return []byte("part"), c.encode
			}
		})
		if !errors.Is(err, cause) {
			t.Errorf("a failing %s gives the error %v, want %v", name, err, cause)
		}
	}
}

func TestWorkersWithin_GrowWithCoresAndMemory(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30
	for _, c := range []struct {
		cores          int
		memory, events int64
		want           int
	}{
		{64, 256 * gib, 100e6, 16},
		{64, 256 * gib, 1e9, 8},
		{64, 16 * gib, 100e6, 5},
		{64, 4 * gib, 100e6, 2},
		{64, math.MaxInt64, 100e6, 2},
		{64, 256 * gib, 1e6, 2},
		{64, gib / 2, 8e6, 2},
		{64, gib, 6e6, 4},
		{4, 256 * gib, 100e6, 4},
	} {
		if got := workersWithin(c.cores, c.memory, 16, c.events); got != c.want {
			t.Errorf("%+v: got %d goroutines", c, got)
		}
	}
}
