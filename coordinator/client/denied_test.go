package client_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// The error for a denied upload includes the reason, even though Has sends a HEAD request, whose response has no body.
func TestUpload_ReportsReasonForDenial(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(wire.HeaderError, "vic may not do this")
		w.WriteHeader(http.StatusForbidden)
	}))
	defer s.Close()
	_, err := client.New([]string{s.URL}, client.Options{}).Blobs().Has(t.Context(), "00")
	if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeDenied || reply.Message != "vic may not do this" {
		t.Errorf("%v", err)
	}
}
