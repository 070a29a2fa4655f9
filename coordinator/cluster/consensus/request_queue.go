package consensus

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// maxQueuedRequests limits the requests that wait for Raft's main goroutine, which blocks while the disk hangs. Each
// request keeps a connection and its 256 KB buffer until it gets a response, even after the sender has timed out. The
// limit is above the number of requests that the other members can have in progress.
const maxQueuedRequests = 32

// errQueueFull is the response to a request that was evicted from the queue.
var errQueueFull = errors.New("the member is not processing Raft requests: its disk may have stalled")

// enqueue queues a request for Raft's main goroutine. It never blocks. If the queue is full, it rejects the oldest
// request, whose sender has probably timed out. Rejecting the newest request would make its sender fail quickly, and
// back off for up to ten seconds after a short stall.
func (t *transport) enqueue(rpc raft.RPC) {
	for {
		select {
		case t.requests <- rpc:
			return
		default:
		}
		select {
		case oldest := <-t.requests:
			rejectRequest(oldest)
		default:
		}
	}
}

// rejectRequest responds to a request with errQueueFull. It never blocks.
func rejectRequest(rpc raft.RPC) {
	if rpc.Reader == nil {
		rpc.Respond(nil, errQueueFull)
		return
	}
	// A snapshot follows the request. Raft would decode its unread bytes as the next request. The goroutine ends with
	// the snapshot or with the connection.
	go func() {
		_, _ = io.Copy(io.Discard, rpc.Reader) // after an error, Raft closes the connection
		rpc.Respond(nil, errQueueFull)
	}()
}
