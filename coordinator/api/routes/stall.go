package routes

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/service/route"
)

// refuseDuringStall returns the handler of a route. Users' writes then fail promptly while the leader cannot commit. Nodes
// keep waiting, like the leader's own services, because they have nothing else to do.
func (a *api) refuseDuringStall(rt route.Route) route.Func {
	isForUsers := rt.Callers&(route.Operators|route.App) != 0
	if !rt.Leader || !isForUsers || rt.Has(route.DuringStall) {
		return rt.Serve
	}
	return func(w http.ResponseWriter, r *http.Request) error { //nolint:contextcheck // a stall also cancels the request
		if rt.IsRead(r) || access.Of(r.Context()).IsNode() {
			return rt.Serve(w, r)
		}
		if err := a.Consensus.Stall(); err != nil {
			return err
		}
		ctx, cancel := context.WithCancelCause(r.Context())
		defer cancel(nil)
		committing := a.Consensus.Committing()
		stop := context.AfterFunc(committing, func() { //nolint:contextcheck // as above
			cancel(fmt.Errorf("%w; this request may still take effect, so repeat it unchanged", context.Cause(committing)))
		})
		defer stop()
		err := rt.Serve(w, r.WithContext(ctx))
		if cause := context.Cause(ctx); err != nil && errors.Is(cause, consensus.ErrStalled) {
			return cause
		}
		return err
	}
}
