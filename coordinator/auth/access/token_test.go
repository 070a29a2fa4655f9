package access_test

import (
	"net/http"
	"testing"

	"cohort/coordinator/auth/access"
)

func TestBearerToken_IgnoresCaseOfScheme(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]string{
		"Bearer abc": "abc", "bearer abc": "abc", "BEARER abc": "abc", "Bearer   abc": "abc", "Bearer ": "",
	} {
		if got, ok := access.BearerToken(http.Header{"Authorization": {header}}); got != want || !ok {
			t.Errorf("%q has the token %q, %t", header, got, ok)
		}
	}
	for _, header := range []string{"", "abc", "Bearer", "Bearerabc", "Basic abc", " Bearer abc"} {
		if got, ok := access.BearerToken(http.Header{"Authorization": {header}}); got != "" || ok {
			t.Errorf("%q has the token %q", header, got)
		}
	}
}
