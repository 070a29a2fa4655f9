package routes

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/service"
	"cohort/coordinator/service/admission"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// headerLeaderChanged marks a 503 response whose cause is a change of the leader. The coordinator that received
// the request from the client removes the header and retries.
const headerLeaderChanged = "Cohort-Leader-Changed"

const (
	leaderChangeWait = 3 * time.Second        // maximum time from a request's first failure to its last retry
	firstRetryPause  = 10 * time.Millisecond  // the pause doubles with each retry
	maxRetryPause    = 200 * time.Millisecond // maximum pause
)

// acrossLeaders is like onLeader, but for an idempotent route. It retries a request that a leader change interrupts, so
// that applications do not notice a rolling restart.
func (a *api) acrossLeaders(h route.Func) route.Func {
	try := markLeaderChange(a.onLeader(h, a.forwardBuffered))
	return func(w http.ResponseWriter, r *http.Request) error {
		if r.Header.Get(headerForwarded) != "" {
			return try(w, r)
		}
		return a.retryAcrossLeaders(try, w, r)
	}
}

// retryAcrossLeaders calls try, and retries while the response is marked with headerLeaderChanged. It gives up after
// leaderChangeWait, or if too few coordinators are up to elect a leader.
func (a *api) retryAcrossLeaders(try route.Func, w http.ResponseWriter, r *http.Request) error {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	if err != nil || len(body) > maxBody { // the body cannot be replayed, so try only once; the handler sees any read error and reports it
		r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body), restOf(r.Body, err)))
		return try(w, r)
	}
	var deadline time.Time
	for pause := firstRetryPause; ; pause = min(2*pause, maxRetryPause) {
		request := r.WithContext(r.Context())
		request.Body = http.NoBody
		request.ContentLength = int64(len(body))
		if len(body) > 0 {
			request.Body = io.NopCloser(bytes.NewReader(body))
		}
		err := try(leaderChangeFilter{w}, request)
		if !hasLeaderChanged(w) {
			return err
		}
		w.Header().Del(headerLeaderChanged)
		if deadline.IsZero() {
			deadline = time.Now().Add(leaderChangeWait)
			admission.Park(r.Context())
		}
		if time.Now().After(deadline) || a.lacksQuorum() || !sleep.For(r.Context(), pause) {
			return cmp.Or(err, a.noLeader())
		}
	}
}

// restOf returns the unread part of a body, or a reader that repeats the error at which reading stopped.
func restOf(body io.Reader, err error) io.Reader {
	if err != nil {
		return failingReader{err}
	}
	return body
}

type failingReader struct{ err error }

func (f failingReader) Read([]byte) (int, error) { return 0, f.err }

// lacksQuorum reports whether this node knows that too few coordinators are available to elect a leader.
func (a *api) lacksQuorum() bool {
	m := a.Election.Majority()
	return m != nil && !m.HasQuorum()
}

// markLeaderChange returns a handler that sets headerLeaderChanged if h fails because this node lost the leadership.
func markLeaderChange(h route.Func) route.Func {
	return func(w http.ResponseWriter, r *http.Request) error {
		err := h(w, r)
		if err == nil || service.APIError(err).Code != wire.CodeNoLeader {
			return err
		}
		if errors.Is(err, consensus.ErrNotLeader) || errors.Is(err, consensus.ErrUnknown) || errors.Is(err, context.Canceled) || r.Context().Err() != nil {
			w.Header().Set(headerLeaderChanged, "true")
		}
		return err
	}
}

func hasLeaderChanged(w http.ResponseWriter) bool { return w.Header().Get(headerLeaderChanged) != "" }

// forwardBuffered is like forward, but it reads the leader's whole response before it writes any of it. The request
// can therefore be retried if the leader stops in the middle of the response.
func (a *api) forwardBuffered(w http.ResponseWriter, r *http.Request) error {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(a.Consensus.LeaderTerm(), cancel)() //nolint:contextcheck // a leader change also cancels the request
	reply, err := a.askLeader(ctx, r)
	if err == nil {
		err = copyResponse(w, reply)
	}
	if err != nil {
		w.Header().Set(headerLeaderChanged, "true")
		return a.noLeader()
	}
	return nil
}

// copyResponse reads and closes a response, and then writes it to w. After an error, nothing has been written.
func copyResponse(w http.ResponseWriter, reply *http.Response) error {
	defer reply.Body.Close() //nolint:errcheck // read only
	body, err := io.ReadAll(reply.Body)
	if err != nil {
		return err
	}
	maps.Copy(w.Header(), reply.Header)
	if hasLeaderChanged(w) {
		w.Header().Del("Content-Length") // another response may replace this one
	}
	w.WriteHeader(reply.StatusCode)
	_, _ = w.Write(body) // fails only if the client has disconnected
	return nil
}

// leaderChangeFilter discards a response that is marked with headerLeaderChanged.
type leaderChangeFilter struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (f leaderChangeFilter) WriteHeader(status int) {
	if !hasLeaderChanged(f) {
		f.ResponseWriter.WriteHeader(status)
	}
}

// Write implements http.ResponseWriter.
func (f leaderChangeFilter) Write(p []byte) (int, error) {
	if hasLeaderChanged(f) {
		return len(p), nil
	}
	return f.ResponseWriter.Write(p)
}

// Unwrap returns the underlying writer, for http.ResponseController.
func (f leaderChangeFilter) Unwrap() http.ResponseWriter { return f.ResponseWriter }
