package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"

	"cohort/cli/node"
)

// exchange is the raw-transport baseline for an allreduce. It has a TCP connection between each pair of members.
type exchange struct {
	conns [][]net.Conn // indexed by rank and peer; nil where rank == peer
	bytes [][]byte     // each member's vector
	in    [][][]byte   // receive buffers, indexed by rank and peer
}

func newExchange(ctx context.Context, n, size int) (*exchange, error) {
	x := &exchange{}
	for range n {
		x.conns = append(x.conns, make([]net.Conn, n))
		x.bytes = append(x.bytes, make([]byte, size))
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
	defer l.Close() //nolint:errcheck // all members are connected by then
	for a := range n {
		for b := range a {
			if x.conns[a][b], err = new(net.Dialer).DialContext(ctx, "tcp", l.Addr().String()); err == nil {
				x.conns[b][a], err = l.Accept()
			}
			if err != nil {
				x.close()
				return nil, fmt.Errorf("connect members %d and %d: %w", a, b, err)
			}
		}
	}
	return x, nil
}

func (x *exchange) close() {
	for _, conns := range x.conns {
		for _, c := range conns {
			if c != nil {
				_ = c.Close() // no transfer is in progress
			}
		}
	}
}

// run transfers the minimum data that an allreduce over n members needs. In each of two rounds, the member sends 1/n of
// its vector to each peer and waits for the peers' data, which it ignores.
func (x *exchange) run(rank int) error { return errors.Join(x.hop(rank), x.hop(rank)) }

func (x *exchange) hop(rank int) error {
	return runRanks(2*len(x.conns), func(k int) (err error) {
		peer := k / 2
		c := x.conns[rank][k/2]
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
