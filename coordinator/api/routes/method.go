package routes

import (
	"fmt"
	"net/http"
	"strings"

	"cohort/coordinator/wire"
)

// rejectUnknownRoute handles requests that match no route. It returns 405 if the path supports other methods, and 404
// otherwise.
func (a *api) rejectUnknownRoute(w http.ResponseWriter, r *http.Request) error {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete} {
		other := r.Clone(r.Context())
		other.Method = method
		if _, pattern := a.mux.Handler(other); pattern != "" && !strings.HasSuffix(" "+pattern, " /") {
			allowed = append(allowed, method)
		}
	}
	if len(allowed) == 0 {
		return &wire.Error{Code: wire.CodeNotFound, Message: "no such route: the API is under /v1/ and is described by /v1/openapi.json"}
	}
	all := strings.Join(allowed, ", ")
	w.Header().Set("Allow", all)
	return &wire.Error{Code: wire.CodeMethod, Message: fmt.Sprintf("this route accepts %s, not %.20s", all, r.Method)}
}
