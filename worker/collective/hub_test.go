package collective

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestHub_HoldsEarlyConnectionUntilJoin(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 2, false)
		defer c.close(t)
		groups := make([]*Group, 2)
		errs := forEachRank(2, func(rank int) (err error) {
			if rank == 0 { // member 0 joins late, so member 1 dials it first
				delay(20 * time.Second)
			}
			groups[rank], err = Join(t.Context(), c.config(rank, 1))
			return err
		})
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
		closeAll(t, groups)
	})
}

func TestJoin_ReportsMissingMember(t *testing.T) {
	t.Parallel()
	for name, missing := range map[string]int{"callee": 0, "caller": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3, false)
				defer c.close(t)
				begin := time.Now()
				errs := forEachRank(3, func(rank int) error {
					if rank == missing {
						return nil
					}
					_, err := Join(t.Context(), c.config(rank, 1))
					return err
				})
				for rank, err := range errs {
					if rank != missing {
						checkBlamed(t, rank, err, missing)
					}
				}
				if d := time.Since(begin); d < 30*time.Second || d > 31*time.Second {
					t.Errorf("gave up after %s", d)
				}
			})
		})
	}
}

func TestJoin_StopsWhenContextEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 2, false)
		defer c.close(t)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		begin := time.Now()
		if _, err := Join(ctx, c.config(1, 1)); err == nil || time.Since(begin) != 20*time.Millisecond {
			t.Errorf("Join = %v after %v, want an error when the context ends", err, time.Since(begin))
		}
		canceled, stop := context.WithCancel(t.Context())
		stop()
		if _, err := Join(canceled, c.config(1, 2)); !errors.Is(err, context.Canceled) {
			t.Errorf("Join = %v, want canceled", err)
		}
	})
}

func TestHub_RejectsOldRounds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 2, false)
		defer c.close(t)
		closeAll(t, c.join(t, 5))
		if _, err := Join(t.Context(), c.config(0, 5)); !errors.Is(err, ErrStale) {
			t.Errorf("joined round 5 again: %v", err)
		}
		// The hub of member 0 refuses a late connection for an older round.
		late := &cluster{hubs: newCluster(t, 2, false).hubs, addrs: c.addrs, dial: c.dial, timings: Timings{Join: 300 * time.Millisecond}}
		defer late.close(t)
		_, lost := Join(t.Context(), late.config(1, 4))
		checkBlamed(t, 1, lost, 0)
		conn, err := c.dial(t.Context(), c.addrs[0])
		if err != nil {
			t.Fatal(err)
		}
		defer closeConn(conn)
		if _, err := io.WriteString(conn, frameOf(header{kind: kindHello, stage: stageKey("job", "train"), round: 4, rank: 1})); err != nil {
			t.Fatal(err)
		}
		begin := time.Now()
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) || time.Since(begin) != 0 {
			t.Errorf("read: %v after %v, want EOF at once", err, time.Since(begin))
		}
		closeAll(t, c.join(t, 6))
	})
}

func TestHub_ClosesInvalidConnections(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, true)
	defer c.close(t)
	for name, words := range map[string]string{"garbage": strings.Repeat("GET / HTTP/1.1\r\n", 10), "beat": frameOf(header{kind: kindBeat})} {
		t.Run(name, func(t *testing.T) {
			conn, err := dialTCP(t.Context(), c.addrs[0])
			if err != nil {
				t.Fatal(err)
			}
			defer closeConn(conn)
			if _, err := io.WriteString(conn, words); err != nil {
				t.Fatal(err)
			}
			_ = conn.SetReadDeadline(time.Now().Add(20 * time.Second))
			if _, err := conn.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("read after nonsense: %v, want a closed connection", err)
			}
		})
	}
}

func frameOf(h header) string {
	return string(sealFrame(make([]byte, frameLen), &h))
}

func TestHub_ExpiresUnclaimedConnections(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, false)
		defer c.close(t)
		conn, err := c.dial(t.Context(), "worker0")
		if err != nil {
			t.Fatal(err)
		}
		begin := time.Now()
		if _, err := io.WriteString(conn, frameOf(header{kind: kindHello, round: 9})); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("read: %v", err)
		}
		if d := time.Since(begin); d != 30*time.Second {
			t.Errorf("waited %s", d)
		}
		if h := c.hubs[0]; h.waitingConns != 0 || len(h.waiting) != 0 || len(h.pending) != 0 {
			t.Errorf("hub still holds %d parked, %d waiting, %d open", h.waitingConns, len(h.waiting), len(h.pending))
		}
	})
}

func TestHub_DropsConnectionsWhenClosed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, true)
	conn, err := dialTCP(t.Context(), c.addrs[0])
	if err != nil {
		t.Fatal(err)
	}
	defer closeConn(conn)
	if _, err := io.WriteString(conn, frameOf(header{kind: kindHello, round: 9})); err != nil {
		t.Fatal(err)
	}
	c.close(t)
	c.close(t) // a second Close does nothing
	if _, err := Join(t.Context(), c.config(0, 1)); !errors.Is(err, ErrClosed) {
		t.Errorf("Join = %v", err)
	}
	if _, err := conn.Read(make([]byte, 1)); err == nil {
		t.Error("a parked connection survived its hub")
	}
}

func TestJoin_RejectsRankOutOfRange(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, false)
	defer c.close(t)
	cfg := c.config(0, 1)
	cfg.Rank = 1
	if _, err := Join(t.Context(), cfg); err == nil {
		t.Error("joined at rank 1 of 1")
	}
}

// The hub keeps accepting after a listener error, unless the listener is closed.
func TestHub_KeepsAcceptingAfterListenerError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := &pipeNetwork{}
		l := &flakyListener{Listener: p.listen("a"), left: 3}
		h := NewHub(l, 0, discard())
		conn, err := p.dial(t.Context(), "a")
		if err != nil {
			t.Fatal(err)
		}
		closeConn(conn)
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	})
}

type flakyListener struct {
	net.Listener
	left int
}

func (f *flakyListener) Accept() (net.Conn, error) {
	if f.left > 0 {
		f.left--
		return nil, errors.New("too many open files")
	}
	return f.Listener.Accept()
}

func FuzzReadFrame(f *testing.F) {
	f.Add([]byte(frameOf(header{kind: kindHello, round: 1, total: 2})))
	f.Add([]byte(frameOf(header{kind: kindData, phase: phaseGather, total: 4, offset: 1, values: 3, wide: 1})))
	f.Add([]byte(frameOf(header{kind: kindSparse, phase: phaseGather, total: 4, values: 3, wide: 8})))
	f.Add([]byte(frameOf(header{kind: kindBye}))[:40])
	f.Fuzz(func(t *testing.T, b []byte) {
		again := make([]byte, frameLen)
		h, err := readFrame(bytes.NewReader(b), again)
		if err != nil {
			return
		}
		if again = again[:headerLen+h.length()]; h.check() != nil || len(again) > len(b) {
			t.Fatalf("accepted %+v of %d bytes", h, len(b))
		}
		clear(again[:headerLen])
		sealFrame(again, &h)
		if !bytes.Equal(again, b[:len(again)]) {
			t.Fatalf("frame %x written again as %x", b, again)
		}
	})
}

func TestReadFrame_RejectsCorruptFrame(t *testing.T) {
	t.Parallel()
	h := header{kind: kindData, phase: phaseScatter, total: 4, values: 4}
	whole := []byte(frameOf(h))
	for at := range whole {
		b := bytes.Clone(whole)
		b[at] ^= 0x10
		if _, err := readFrame(bytes.NewReader(b), make([]byte, frameLen)); err == nil {
			t.Fatalf("byte %d changed, and the frame was accepted", at)
		}
	}
	for _, bad := range []header{
		{kind: 9},
		{kind: kindBeat, values: 1},
		{kind: kindBeat, wide: 1},
		{kind: kindData, values: 1, total: 1},
		{kind: kindData, phase: phaseGather, total: 9},
		{kind: kindData, phase: phaseGather, values: 8, wide: 2, total: 9},
		{kind: kindData, phase: phaseGather, values: chunkVals + 1, total: 2 * chunkVals},
		{kind: kindData, phase: phaseGather, values: 1, offset: 9, total: 9},
		{kind: kindSparse, phase: phaseGather, values: 1, wide: 7, total: 9},
		{kind: kindSparse, phase: phaseGather, values: 1, wide: 17, total: 9},
	} {
		if err := bad.check(); !errors.Is(err, ErrFrame) {
			t.Errorf("%+v: %v", bad, err)
		}
	}
}
