package routes

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/duration"
)

// readHandler returns a handler for a GET request. The handler calls f with the current view of the state, and responds with
// the result.
func readHandler[R any](a *api, f func(r *http.Request, v *state.View) (R, error)) route.Handler {
	return route.Raw(nil, *new(R), func(w http.ResponseWriter, r *http.Request) error {
		v := a.State.Read()
		reply, err := f(r, v)
		if err != nil {
			return err
		}
		return writeCompressed(w, r, v.Index(), reply)
	})
}

// watchHandler returns a handler for a blocking query. The handler responds immediately if the state's index is higher than
// the query's index. Otherwise, it waits until the timeout, or until a record changes that f has read using the given
// Watch. It fails if this node has lost leadership by then, because its state may be stale.
func watchHandler[R any](a *api, f func(r *http.Request, v *state.View, on *state.Watch) (R, error)) route.Handler {
	h := route.Raw(nil, *new(R), func(w http.ResponseWriter, r *http.Request) error {
		q, err := parseQuery(r)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(r.Context(), q.wait)
		defer cancel()
		for {
			v := a.State.Read()
			on := &state.Watch{}
			reply, err := f(r, v, on)
			if err != nil {
				return err
			}
			if v.Index() > q.index || on.Wait(ctx) != nil {
				return writeWatched(w, r, v, reply)
			}
		}
	})
	h.Query = []route.Parameter{route.Index, route.Wait}
	return h
}

func writeWatched(w http.ResponseWriter, r *http.Request, v *state.View, reply any) (err error) {
	if lost := context.Cause(r.Context()); lost != nil {
		return lost
	}
	if !seesStudents(r) {
		if reply, err = hideStudents(v, reply); err != nil {
			return err
		}
	}
	return writeCompressed(w, r, v.Index(), reply)
}

// query holds the parameters of a blocking query.
type query struct {
	index uint64        // respond as soon as the state's index is higher
	wait  time.Duration // maximum time to wait
}

func parseQuery(r *http.Request) (q query, err error) {
	if s := r.URL.Query().Get("index"); s != "" {
		if q.index, err = strconv.ParseUint(s, 10, 64); err != nil {
			return q, &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("index %q is not a number", s)}
		}
	}
	if s := r.URL.Query().Get("wait"); s != "" {
		if q.wait, err = duration.Parse(s); err != nil || q.wait < 0 {
			return q, &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("wait %q is not a duration such as 30s", s)}
		}
	}
	q.wait = min(q.wait, route.MaxWait)
	return q, nil
}

// countParameter parses a non-negative integer query parameter. The default is n.
func countParameter(r *http.Request, name string, n int) (int, error) {
	s := r.URL.Query().Get(name)
	if s == "" {
		return n, nil
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 {
		return 0, service.Invalid("%s %q is not a non-negative integer", name, s)
	}
	return n, nil
}

// listLimit returns the limit parameter for a list of jobs or studies. A limit of 0 selects the maximum.
func listLimit(r *http.Request, defaultLimit int) (int, error) {
	if r.URL.Query().Get("limit") == "0" {
		return wire.MaxListLimit, nil
	}
	return service.PageLimit(r, defaultLimit, wire.MaxListLimit)
}
