package lake

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/iotest"
)

func TestGetAhead_VerifiesHashAndAllowsEarlyClose(t *testing.T) {
	t.Parallel()
	b := NewMemory()
	for _, size := range []int{0, 1, aheadBytes, 3*aheadPieces*aheadBytes + 1} {
		data := make([]byte, size)
		for k := range data {
			data[k] = byte(scatter(k))
		}
		hash, err := Write(t.Context(), b, data)
		if err != nil {
			t.Fatal(err)
		}
		read := func(limit int64) ([]byte, error) {
			r, err := GetAhead(t.Context(), b, hash)
			if err != nil {
				return nil, err
			}
			got, err := io.ReadAll(iotest.HalfReader(io.LimitReader(r, limit)))
			return got, errors.Join(err, r.Close())
		}
		for _, limit := range []int{size / 100, size + 1} {
			if got, err := read(int64(limit)); err != nil || !bytes.Equal(got, data[:min(limit, size)]) {
				t.Errorf("%d of %d bytes: %d, %v", limit, size, len(got), err)
			}
		}
		b.blobs[hash] = append(data, 0)
		if _, err := read(int64(size) + 2); !errors.Is(err, ErrCorrupt) {
			t.Errorf("an altered blob of %d bytes: %v", size, err)
		}
	}
}
