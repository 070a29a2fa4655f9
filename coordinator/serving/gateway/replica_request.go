package gateway

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	"cohort/coordinator/wire"
)

// Limits of a request to a replica, in bytes. An answer has a number for each sequence and skill.
const (
	maxAnswer = 256 << 20

	maxPresized = 1 << 20 // of an answer that room is made for before it comes
)

// replicaRequest is a request to a replica. Its whole body is in memory, so that it can be sent
// more than once.
type replicaRequest struct {
	method, uri string
	header      http.Header
	body        []byte
	timeout     time.Duration // for one replica to answer
}

// replicaResponse is a replica's whole response. It is read to its end before any of it is passed
// on, so that the request can go to another replica if this one dies while it answers.
type replicaResponse struct {
	status int
	header http.Header
	body   []byte
	answer *modelAnswer // what it says of a student; nil unless it was asked that
}

// send sends c to one replica, and returns its whole answer.
func (g *Gateway) send(ctx context.Context, r *replica, c replicaRequest) (*replicaResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, c.method, "http://"+r.addr+c.uri, bytes.NewReader(c.body))
	if err != nil {
		return nil, err
	}
	req.Header = c.header
	r.outstanding.Add(1)
	defer r.outstanding.Add(-1)
	reply, err := g.transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close() //nolint:errcheck // read only
	return readResponse(reply, g.maxAnswer)
}

// readResponse reads a replica's answer, of at most so many bytes, to its end.
func readResponse(reply *http.Response, most int64) (*replicaResponse, error) {
	var text bytes.Buffer
	text.Grow(int(min(max(reply.ContentLength, 0), maxPresized)) + bytes.MinRead)
	if _, err := text.ReadFrom(io.LimitReader(reply.Body, most+1)); err != nil {
		return nil, err
	}
	if int64(text.Len()) > most {
		return nil, &finalError{apiError(wire.CodeInvalid,
			"the response is longer than %d bytes: list the skills in params, or send fewer sequences per request", most)}
	}
	return &replicaResponse{status: reply.StatusCode, header: reply.Header, body: text.Bytes()}, nil
}
