package routes

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// CheckOrigin returns an error unless text is an origin exactly as browsers send it: a scheme, a host, and a port
// unless it is the scheme's default port.
func CheckOrigin(text string) error {
	u, err := url.Parse(text)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.Host == "" {
		return fmt.Errorf("%q is not an origin such as https://app.example.org: list each origin in full", text)
	}
	if strings.ContainsFunc(u.Host, func(r rune) bool { return r > '~' }) {
		return fmt.Errorf("%q does not match the origin that browsers send: write the host in ASCII (Punycode, xn--…)", text)
	}
	host := strings.ToLower(u.Host)
	if port := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]; strings.HasSuffix(host, port) {
		host = strings.TrimSuffix(host, port)
	}
	if sent := u.Scheme + "://" + host; sent != text {
		return fmt.Errorf("%q does not match the origin that browsers send: write %s", text, sent)
	}
	return nil
}

// preflightMaxAge is how long a browser may cache a preflight response, in seconds.
const preflightMaxAge = "600"

// withCORS lets web pages from a.Origins use the application routes, following the CORS protocol
// (https://fetch.spec.whatwg.org/#http-cors-protocol). A page must send its token explicitly, because
// Access-Control-Allow-Credentials is never set.
func (a *api) withCORS(next http.Handler) http.Handler {
	if len(a.Origins) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked := r.Header.Get("Access-Control-Request-Method")
		preflight := r.Method == http.MethodOptions && asked != ""
		if !a.allowsCORS(r, preflight, asked) {
			next.ServeHTTP(w, r)
			return
		}
		s := &corsWriter{ResponseWriter: w}
		if origin := r.Header.Get("Origin"); slices.Contains(a.Origins, origin) {
			s.origin = origin
		}
		if !preflight || s.origin == "" {
			next.ServeHTTP(s, r)
			return
		}
		w.Header().Set("Access-Control-Allow-Methods", asked)
		w.Header().Set("Access-Control-Allow-Headers", strings.Join([]string{"Authorization", "Content-Type", wire.HeaderModel, wire.HeaderRequest}, ", "))
		w.Header().Set("Access-Control-Max-Age", preflightMaxAge)
		s.WriteHeader(http.StatusNoContent)
	})
}

// allowsCORS reports whether a request is for a route that allows cross-origin requests. For a preflight, asked is the
// value of Access-Control-Request-Method, and replaces OPTIONS in the route lookup.
func (a *api) allowsCORS(r *http.Request, preflight bool, asked string) bool {
	if preflight {
		r = r.Clone(r.Context())
		r.Method = asked
	}
	_, pattern := a.mux.Handler(r)
	return a.routes[pattern].Has(route.Shared)
}

// corsWriter adds the CORS headers to a response. It sets them just before the header is written, because responses
// from the leader and from replicas bring their own headers.
type corsWriter struct {
	http.ResponseWriter
	origin string // origin that may read the response; empty if there is none
	begun  bool
}

// Unwrap is for http.ResponseController.
func (s *corsWriter) Unwrap() http.ResponseWriter { return s.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (s *corsWriter) WriteHeader(status int) {
	if !s.begun {
		s.begun = true
		h := s.Header()
		if !slices.ContainsFunc(h.Values("Vary"), func(v string) bool { return strings.Contains(v, "Origin") }) {
			h.Add("Vary", "Origin")
		}
		h.Del("Access-Control-Allow-Origin")
		h.Del("Access-Control-Expose-Headers")
		if s.origin != "" {
			h.Set("Access-Control-Allow-Origin", s.origin)
			h.Set("Access-Control-Expose-Headers", strings.Join([]string{wire.HeaderModel, "Cohort-Version", wire.HeaderDegraded, "Retry-After"}, ", "))
		}
	}
	s.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (s *corsWriter) Write(data []byte) (int, error) {
	if !s.begun {
		s.WriteHeader(http.StatusOK)
	}
	return s.ResponseWriter.Write(data)
}
