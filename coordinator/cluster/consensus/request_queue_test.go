package consensus

import (
	"bytes"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// countingListener counts the accepted connections that are still open.
type countingListener struct {
	net.Listener
	open *atomic.Int64
}

func (l countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.open.Add(1)
	return countedConn{conn, sync.OnceFunc(func() { l.open.Add(-1) })}, nil
}

type countedConn struct {
	net.Conn
	closed func()
}

func (c countedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

func TestEnqueue_BoundsConnectionsWhileTheDiskHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollower(t)
		resume := f.disk.stallNextWrite()
		defer resume()
		snapshot := &raft.InstallSnapshotRequest{RPCHeader: headerOf("c1"), Term: 1, Size: 100}
		for range 2 * maxQueuedRequests {
			// Each request times out.
			_, _ = f.heartbeat(2)
			_, _ = f.heartbeat(3)
			_, _ = f.replicate(3)
			_, _ = f.requestVote(3)
			_ = f.others.InstallSnapshot("c2", f.addr, snapshot, &raft.InstallSnapshotResponse{}, bytes.NewReader(make([]byte, snapshot.Size)))
		}
		synctest.Wait()
		const limit = maxQueuedRequests + 2 // Raft and the inbox each hold one request
		if got := f.connections.Load(); got > limit {
			t.Errorf("got %d open connections, want at most %d", got, limit)
		}

		resume()
		synctest.Wait()
		if got, err := f.replicate(4); err != nil || !got.Success {
			t.Errorf("entry after the stall: success %t, %v; want success", got.Success, err)
		}
	})
}

func TestRejectRequest_ConsumesTheSnapshot(t *testing.T) {
	t.Parallel()
	snapshot := bytes.NewReader(make([]byte, 100))
	responses := make(chan raft.RPCResponse, 1)
	rejectRequest(raft.RPC{Reader: snapshot, RespChan: responses})
	got := <-responses
	if !errors.Is(got.Error, errQueueFull) || snapshot.Len() != 0 {
		t.Errorf("got %v with %d unread bytes, want errQueueFull and none", got.Error, snapshot.Len())
	}
}
