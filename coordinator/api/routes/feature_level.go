package routes

import (
	"net/http"
	"strconv"

	"cohort/coordinator/wire"
)

// withFeatureLevel reports the cluster's feature level to clients that send their own level. Other requests, such as
// predictions, do not pay for reading the state.
func (a *api) withFeatureLevel(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(wire.HeaderFeatureLevel) != "" {
			w.Header().Set(wire.HeaderFeatureLevel, strconv.Itoa(a.State.Read().Level()))
		}
		next.ServeHTTP(w, r)
	})
}
