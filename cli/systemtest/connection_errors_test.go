package systemtest

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestAdvice_DoesNotStartClusterIfServerAcceptedConnection(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer server.Close()
	cohort(t, "", nil, "job", "list", "--addr", server.URL).expect(t, 7, "); check the network")
}

func TestAdvice_SuggestsALoginForATLSServer(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	cohort(t, "", nil, "job", "list", "--addr", server.Listener.Addr().String()).expect(t, 1, "cohort login")
}
