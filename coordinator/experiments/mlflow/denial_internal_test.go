package mlflow

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/wire"
)

func TestReturnDenials_LeavesTheResponseToTheRouter(t *testing.T) {
	t.Parallel()
	want := &wire.Error{Code: wire.CodeDenied}
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { failCall(w, r, want) })
	w := httptest.NewRecorder()
	got := returnDenials(mux)(w, httptest.NewRequest(http.MethodPost, "/", nil))
	if !errors.Is(got, want) {
		t.Errorf("error = %v, want the denial", got)
	}
	if w.Body.Len() > 0 {
		t.Errorf("body = %q, want none", w.Body)
	}
}
