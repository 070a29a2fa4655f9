package mlflow

import (
	"context"
	"net/http"

	"cohort/coordinator/wire"
)

// denialKey is the context key of the *error in which a call leaves its denial.
type denialKey struct{}

// returnDenials serves the calls of mux. It returns the error of a call that denies access, so that the router audits it.
func returnDenials(mux *http.ServeMux) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		var denial error
		mux.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), denialKey{}, &denial)))
		return denial
	}
}

// failCall responds with a call's error, or leaves a denial to returnDenials.
func failCall(w http.ResponseWriter, r *http.Request, e *wire.Error) {
	if denial, ok := r.Context().Value(denialKey{}).(*error); ok && e.Code == wire.CodeDenied {
		*denial = e
		return
	}
	writeError(w, e)
}
