package client_test

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/client"
)

func TestNeedsLogin_RecognizesAServerWithItsOwnCA(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	for _, addr := range []string{server.URL, server.Listener.Addr().String()} {
		api := client.New([]string{addr}, client.Options{Patience: time.Nanosecond})
		_, err := api.Blobs().Has(t.Context(), strings.Repeat("a", 64))
		api.Close()
		if !client.NeedsLogin(err) {
			t.Errorf("%s: error = %v, want an error that needs a login", addr, err)
		}
	}
}
