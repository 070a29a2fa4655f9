package gateway

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	"cohort/coordinator/wire"
)

// Size limits for a replica's response, in bytes. A response has one number per sequence and skill.
const (
	maxResponse = 256 << 20

	maxPresized = 1 << 20 // maximum size that is preallocated for a response
)

// replicaRequest is a request to a replica. Its whole body is in memory, so that it can be sent
// more than once.
type replicaRequest struct {
	method, uri string
	header      http.Header
	body        []byte
	timeout     time.Duration // timeout for a single replica
}

// replicaResponse is a replica's complete response. The gateway buffers it before relaying it, so that the request can
// fail over if the replica dies in the middle of the response.
type replicaResponse struct {
	status  int
	header  http.Header
	body    []byte
	decoded *modelResponse // the decoded response to a step request; nil for other requests
}

// send sends a request to one replica and returns the complete response.
func (g *Gateway) send(ctx context.Context, r *replica, request replicaRequest) (*replicaResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, request.timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, request.method, "http://"+r.addr+request.uri, bytes.NewReader(request.body))
	if err != nil {
		return nil, err
	}
	req.Header = request.header
	r.outstanding.Add(1)
	defer r.outstanding.Add(-1)
	reply, err := g.transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close() //nolint:errcheck // read only
	return readResponse(reply, g.maxResponse)
}

// readResponse reads a replica's complete response. It returns a *finalError if the body is longer than maxBytes.
func readResponse(reply *http.Response, maxBytes int64) (*replicaResponse, error) {
	var text bytes.Buffer
	announced := max(reply.ContentLength, 0)                    // ContentLength is -1 if it is unknown
	text.Grow(int(min(announced, maxPresized)) + bytes.MinRead) // without MinRead spare bytes, ReadFrom would grow the buffer
	if _, err := text.ReadFrom(io.LimitReader(reply.Body, maxBytes+1)); err != nil {
		return nil, err
	}
	if int64(text.Len()) > maxBytes {
		return nil, &finalError{apiError(wire.CodeInvalid,
			"the response is longer than %d bytes: list the skills in params, or send fewer sequences per request", maxBytes)}
	}
	return &replicaResponse{status: reply.StatusCode, header: reply.Header, body: text.Bytes()}, nil
}
