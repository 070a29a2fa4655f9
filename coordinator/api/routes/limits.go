package routes

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// Request limits. They are far above what legitimate clients need, and only stop broken or malicious clients.
const (
	maxBody         = 4 << 20     // maximum body size in bytes, except on route.Large routes
	bodyTimeout     = time.Minute // time limit for receiving a body, except on route.Large routes
	bodyIdleTimeout = time.Minute // maximum pause within a body on a route.Large route

	// maxConcurrentRequests is the maximum number of concurrent requests per caller on one coordinator. It also limits the rate: at
	// 50 ms per request, a caller gets 40,000 responses per second.
	maxConcurrentRequests = 2000
)

// limitBody limits the size of a request's body and the time allowed for receiving it.
func limitBody(rt *route.Route, w http.ResponseWriter, r *http.Request) error {
	if r.Body == nil || r.Body == http.NoBody {
		return nil
	}
	b := &timedBody{ReadCloser: r.Body, control: http.NewResponseController(w)}
	if rt.Has(route.Large) {
		b.idleTimeout = bodyIdleTimeout
	} else {
		if r.ContentLength > maxBody {
			return tooLarge()
		}
		b.ReadCloser = http.MaxBytesReader(w, r.Body, maxBody)
		_ = b.control.SetReadDeadline(time.Now().Add(bodyTimeout)) // the error is ignored, because the response writers of tests do not support deadlines
	}
	r.Body = b
	return nil
}

func tooLarge() error {
	return &wire.Error{Code: wire.CodeInvalid, Message: "the request is too large: the maximum for this route is 4 MiB"}
}

// timedBody is a request body with a read deadline.
type timedBody struct {
	io.ReadCloser
	control     *http.ResponseController
	idleTimeout time.Duration // maximum wait for each read; 0 if the whole body has a single deadline
}

// Read implements io.Reader. It clears the deadline at the end of the body, so that the handler has no time limit.
func (b *timedBody) Read(p []byte) (int, error) {
	if b.idleTimeout > 0 {
		_ = b.control.SetReadDeadline(time.Now().Add(b.idleTimeout)) // the error is ignored, because the response writers of tests do not support deadlines
	}
	n, err := b.ReadCloser.Read(p)
	if _, long := errors.AsType[*http.MaxBytesError](err); long {
		return n, tooLarge()
	}
	if err != nil {
		_ = b.control.SetReadDeadline(time.Time{})
	}
	return n, err
}

// inFlightCounter counts the requests in progress for each caller.
type inFlightCounter struct {
	mu    sync.Mutex // guards the fields below
	count map[string]int
}

// begin counts an authenticated caller's request until done is called. It fails if the caller is at the limit. Nodes
// have no limit.
func (u *inFlightCounter) begin(id access.Identity) (done func(), err error) {
	if !id.Proven || id.Node != "" {
		return func() {}, nil
	}
	who := string(id.Role) + " " + id.Name
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.count[who] >= maxConcurrentRequests {
		return nil, &wire.Error{
			Code: wire.CodeTooMany, Message: fmt.Sprintf("%d requests from %s are already in progress: wait for their responses before sending more", maxConcurrentRequests, cmp.Or(id.Name, "this token")),
		}
	}
	if u.count == nil {
		u.count = map[string]int{}
	}
	u.count[who]++
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.count[who]--
		if u.count[who] == 0 {
			delete(u.count, who)
		}
	}, nil
}
