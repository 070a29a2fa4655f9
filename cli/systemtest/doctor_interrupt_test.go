package systemtest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestDoctor_GivesNoVerdictWhenInterrupted(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		interrupt()
		<-r.Context().Done()
	}))
	defer server.Close()
	o := cohortIn(ctx, "", nil, "doctor", "--addr", server.URL, "--data-dir", t.TempDir())
	if o.code != 130 || o.out != "" {
		t.Errorf("got %+v, want exit code 130 and no output", o)
	}
}
