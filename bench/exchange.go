package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"

	"cohort/cli/node"
)

// exchange is the bare transport that a reduction stands beside: a TCP connection
// between any two members.
type exchange struct {
	conns [][]net.Conn // [rank][peer]; nil of itself
	bytes [][]byte     // a vector of each member
	in    [][][]byte   // [rank][peer]
}

func newExchange(ctx context.Context, n, size int) (*exchange, error) {
	x := &exchange{}
	for range n {
		x.conns, x.bytes = append(x.conns, make([]net.Conn, n)), append(x.bytes, make([]byte, size))
		in := make([][]byte, n)
		for peer := range in {
			in[peer] = make([]byte, size/n)
		}
		x.in = append(x.in, in)
	}
	l, err := node.Listen(ctx, "exchange", "127.0.0.1:0", false)
	if err != nil {
		return nil, err
	}
	defer l.Close() //nolint:errcheck // all are connected
	for a := range n {
		for b := range a {
			if x.conns[a][b], err = new(net.Dialer).DialContext(ctx, "tcp", l.Addr().String()); err == nil {
				x.conns[b][a], err = l.Accept()
			}
			if err != nil {
				x.close()
				return nil, fmt.Errorf("connect %d and %d: %w", a, b, err)
			}
		}
	}
	return x, nil
}

func (x *exchange) close() {
	for _, conns := range x.conns {
		for _, c := range conns {
			if c != nil {
				_ = c.Close() // nothing is under way
			}
		}
	}
}

// run sends what a member has to at least, to sum up the vectors: to each peer an
// nth, and, when the others' are there, an nth again. Nothing is looked at.
func (x *exchange) run(rank int) error { return errors.Join(x.hop(rank), x.hop(rank)) }

func (x *exchange) hop(rank int) error {
	return runRanks(2*len(x.conns), func(k int) (err error) {
		peer, c := k/2, x.conns[rank][k/2]
		switch {
		case c == nil:
		case k%2 == 0:
			_, err = io.ReadFull(c, x.in[rank][peer])
		default:
			_, err = c.Write(x.bytes[rank][:len(x.in[rank][peer])])
		}
		return err
	})
}
