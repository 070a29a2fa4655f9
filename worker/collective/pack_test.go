package collective

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"
)

// The test vectors mix small values with values at the int32 limits, and their last block may be partial.
func TestPackValues_RoundTrips(t *testing.T) {
	t.Parallel()
	edges := []int64{0, -1, math.MaxInt32, math.MinInt32, math.MaxInt32 + 1, math.MinInt32 - 1, 1 << 32, math.MaxInt64, math.MinInt64}
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 3*blockVals).Draw(t, "values")
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		v := make([]int64, n)
		for k := range v {
			v[k] = int64(r.Int32())
			if r.IntN(n) < 2 {
				v[k] = edges[r.IntN(len(edges))]
			}
		}
		b := make([]byte, chunkLen)
		h := header{values: uint32(n), wide: packValues(b, v)}
		for k, part := range slices.Collect(slices.Chunk(v, blockVals)) {
			fits := narrowPortable(make([]int32, len(part)), part)
			if lo, hi := slices.Min(part), slices.Max(part); fits != (lo >= math.MinInt32 && hi <= math.MaxInt32) {
				t.Fatalf("values from %d to %d fit: %v", lo, hi, fits)
			}
			if fits != (h.wide>>k&1 == 0) {
				t.Fatalf("block %d fits: %v, wide are %b", k, fits, h.wide)
			}
		}
		clear(b[h.length():]) // bytes beyond the payload must not affect the result
		got := slices.Repeat([]int64{7}, n)
		unpackValues(got, b, h.wide)
		for k := range got {
			if got[k] != v[k] {
				t.Fatalf("value %d of %d = %d, want %d", k, n, got[k], v[k])
			}
		}
	})
}

// countingConn counts the bytes that go through a connection, in both directions.
type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c countingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.bytes.Add(int64(n))
	return n, err
}

func (c countingConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.bytes.Add(int64(n))
	return n, err
}

// An all-reduce of R 8-byte elements over W members needs at least 2·8·R·(W−1)/W bytes sent and received per member.
// Typical gradients fit into int32, so they should take just over half of that.
func TestReduce_SendsNearMinimumBytes(t *testing.T) {
	t.Parallel()
	const w, n = 4, 100_000
	c := newCluster(t, w, true)
	defer c.close(t)
	var sent atomic.Int64
	dial := c.dial
	c.dial = func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := dial(ctx, addr)
		return countingConn{conn, &sent}, err
	}
	groups := c.join(t, 1)
	defer closeAll(t, groups)
	step := uint32(0)
	for name, c := range map[string]struct {
		shift int
		share float64
	}{"gradients": {36, 0.505}, "anything": {0, 1.005}} { // the extra 0.005 allows for headers and row tables
		parts, _ := randomVectors(5, w, n)
		for _, v := range parts {
			for k := range v {
				v[k] >>= c.shift
			}
		}
		before := sent.Load()
		step++
		if err := errors.Join(forEachRank(w, func(rank int) error { return groups[rank].Reduce(t.Context(), 0, step, parts[rank]) })...); err != nil {
			t.Fatal(err)
		}
		got, limit := sent.Load()-before, c.share*8*2*n*(w-1)
		if float64(got) > limit {
			t.Errorf("%s: %d bytes between all members, want at most %.0f", name, got, limit)
		}
	}
}
