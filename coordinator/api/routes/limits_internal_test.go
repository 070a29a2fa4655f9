package routes

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

func TestBodyLimit_RejectsOversizedRequestEarly(t *testing.T) {
	a := newGuardedAPI(t)
	a.register(route.Anywhere("POST /test", route.Anyone, route.Raw(nil, nil, func(_ http.ResponseWriter, r *http.Request) error {
		_, err := route.ReadJSON[map[string]string](r)
		return err
	}), ""))
	long := bytes.Repeat([]byte(" "), maxBody+1)
	for name, body := range map[string]io.Reader{
		"said at the beginning": bytes.NewReader(long), "found while it is read": io.MultiReader(bytes.NewReader(long)),
	} {
		w := httptest.NewRecorder()
		a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/test", body))
		if w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "4 MiB") {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
}

// An address that sends many invalid tokens is rate-limited. Valid tokens and other addresses are unaffected.
func TestAuth_RateLimitsInvalidTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newGuardedAPI(t)
		ask := func(addr, token string) int {
			status, _ := call(t, a, "GET /v1/jobs", func(r *http.Request) {
				r.RemoteAddr = addr + ":1"
				withToken(token)(r)
			})
			return status
		}
		for k := range allowanceBurst {
			if status := ask("192.0.2.1", "guess"); status != http.StatusUnauthorized {
				t.Fatalf("wrong token %d: %d", k, status)
			}
		}
		if status := ask("192.0.2.1", "guess"); status != wire.CodeTooMany.Status() {
			t.Errorf("one more: %d", status)
		}
		if a, b := ask("192.0.2.1", "viewer"), ask("192.0.2.2", "guess"); a != http.StatusTeapot || b != http.StatusUnauthorized {
			t.Errorf("a right token %d, another address %d", a, b)
		}
	})
}
