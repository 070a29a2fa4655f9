package collective

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// slowReader is a connection that pauses before each read.
type slowReader struct{ net.Conn }

func (s slowReader) Read(p []byte) (int, error) {
	delay(200 * time.Millisecond)
	return s.Conn.Read(p)
}

// A member that briefly stops reading stays in the round, even over TLS, where a timed-out write would break the
// connection.
func TestGroup_SurvivesBriefPauseOverTLS(t *testing.T) {
	t.Parallel()
	s := httptest.NewTLSServer(nil)
	config := &tls.Config{Certificates: s.TLS.Certificates, InsecureSkipVerify: true} //nolint:gosec // the test controls both ends
	s.Close()
	synctest.Test(t, func(t *testing.T) {
		var pipes pipeNetwork
		c := &cluster{dial: func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := pipes.dial(ctx, addr)
			if err != nil {
				return nil, err
			}
			return tls.Client(slowReader{conn}, config), nil
		}}
		for k := range 2 {
			l := pipes.listen(fmt.Sprint("worker", k))
			c.hubs = append(c.hubs, NewHub(tls.NewListener(l, config), 0, discard()))
			c.addrs = append(c.addrs, l.Addr().String())
		}
		defer c.close(t)
		groups := c.join(t, 1)
		defer closeAll(t, groups)
		parts, sum := randomVectors(1, 2, 3*chunkVals)
		errs := forEachRank(2, func(rank int) error { return groups[rank].Reduce(t.Context(), 1, 1, parts[rank]) })
		for rank, err := range errs {
			if err != nil || !slices.Equal(parts[rank], sum) {
				t.Errorf("member %d: %v", rank, err)
			}
		}
	})
}
