package routes

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

func TestStopReason_NamesTheAuthenticatedCaller(t *testing.T) {
	for _, c := range []struct{ caller, given, want string }{
		{"ann@school.example", "", "stopped by ann@school.example"},
		{"ann@school.example", "wrong file", "wrong file"},
		{"", "", ""},
	} {
		ctx := access.With(t.Context(), access.Identity{Name: c.caller})
		r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/jobs/j/stop", nil)
		r.Header.Set(wire.HeaderActor, "root")
		if got := stopReason(r, c.given); got != c.want {
			t.Errorf("%+v: reason = %q", c, got)
		}
	}
}
