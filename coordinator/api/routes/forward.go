package routes

import (
	"context"
	"io"
	"maps"
	"net/http"
)

// headerForwarded marks a request that a coordinator has forwarded. Such a request is not forwarded again, or two
// coordinators that each consider the other the leader would send it back and forth.
const headerForwarded = "Cohort-Forwarded"

// forward sends a request to the leader and copies the response. It gives up when the leader changes, because the new
// leader has not seen the request.
func (a *api) forward(w http.ResponseWriter, r *http.Request) error {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(a.Consensus.LeaderTerm(), cancel)() //nolint:contextcheck // a leader change also cancels the request
	return a.forwardTo(ctx, a.Election.LeaderURL(), w, r)
}

// forwardTo sends a request to the coordinator at a base URL, and copies the response.
func (a *api) forwardTo(ctx context.Context, base string, w http.ResponseWriter, r *http.Request) error {
	reply, err := a.ask(ctx, base, r)
	if err != nil {
		return err
	}
	defer reply.Body.Close() //nolint:errcheck // read only
	maps.Copy(w.Header(), reply.Header)
	w.WriteHeader(reply.StatusCode)
	if _, err := io.Copy(w, reply.Body); err != nil {
		a.Logger.Debug("forwarding a response was interrupted", "error", err)
		panic(http.ErrAbortHandler) // so that the client notices that the response is incomplete
	}
	return nil
}

// askLeader sends a request to the leader. The caller must close the response body.
func (a *api) askLeader(ctx context.Context, r *http.Request) (*http.Response, error) {
	return a.ask(ctx, a.Election.LeaderURL(), r)
}

func (a *api) ask(ctx context.Context, base string, r *http.Request) (*http.Response, error) {
	if base == "" || r.Header.Get(headerForwarded) != "" {
		return nil, a.noLeader()
	}
	out, err := http.NewRequestWithContext(ctx, r.Method, base+r.URL.RequestURI(), r.Body)
	if err != nil {
		return nil, err
	}
	out.Header = r.Header.Clone()
	out.Header.Set(headerForwarded, a.ID)
	if err := forwardIdentity(r, out.Header); err != nil {
		return nil, err
	}
	out.ContentLength = r.ContentLength
	reply, err := a.Transport.RoundTrip(out)
	if err != nil {
		a.Logger.Debug("a coordinator does not respond", "url", base, "error", err)
		return nil, a.noLeader()
	}
	return reply, nil
}
