package collective

import (
	"errors"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// A member is paused, and the others continue without it. It wakes up during a reduction in their next round. It must
// not affect that reduction, and must learn that its own round is over.
func TestReduce_StaleMemberDoesNotAffectNextRound(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, false)
		defer c.close(t)
		c.timings.Linger = 10 * time.Millisecond
		old := c.join(t, 1)
		defer old[2].Close() //nolint:errcheck // always nil
		closeAll(t, old[:2]) // member 2 keeps its group open, as if it were paused
		others := &cluster{hubs: c.hubs[:2], addrs: c.addrs[:2], dial: c.dial, timings: c.timings}
		groups := others.join(t, 2)
		defer closeAll(t, groups)

		parts, sum := randomVectors(1, 2, 3*chunkVals)
		first := make(chan error, 1)
		go func() { first <- groups[0].Reduce(t.Context(), 5, 5, parts[0]) }()
		for groups[0].started.Load() == 0 { // wait until member 0 has started its reduction
			delay(time.Millisecond)
		}
		late, _ := randomVectors(2, 1, 3*chunkVals)
		if err := old[2].Reduce(t.Context(), 5, 5, late[0]); err == nil {
			t.Error("a reduction of a round that is over went well")
		}
		for rank, addr := range others.addrs {
			conn, err := c.dial(t.Context(), addr)
			if err != nil {
				t.Fatal(err)
			}
			if err := old[2].sendHello(conn, rank); err != nil {
				t.Fatal(err)
			}
			_ = conn.SetReadDeadline(time.Now().Add(time.Second)) // if this fails, the read fails too
			if _, err := readHello(conn); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("member %d keeps a caller of a round that is over: %v", rank, err)
			}
			closeConn(conn)
		}
		if err := groups[1].Reduce(t.Context(), 5, 5, parts[1]); err != nil {
			t.Error(err)
		}
		if err := <-first; err != nil {
			t.Error(err)
		}
		if !slices.Equal(parts[0], sum) || !slices.Equal(parts[1], sum) {
			t.Error("the sum is another one")
		}
	})
}
