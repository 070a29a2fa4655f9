package serve_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/serving/scoring"
	"cohort/worker/serve"
)

func TestQueueTime_IsReportedOnlyOnRequest(t *testing.T) {
	handler := serve.HandlerOf(startReplica(t, storeModel(t, unchanged).config(t)))
	for path, body := range map[string]string{"/invocations": `{"inputs": [[1]]}`, "/v1/step": `{"student": "ann"}`} {
		for asked, want := range map[string]string{"": "", "1": "0"} {
			request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, path, strings.NewReader(body))
			request.Header.Set("Content-Type", "application/json")
			request.Header.Set(scoring.HeaderQueueTime, asked)
			response := httptest.NewRecorder()
			handler.ServeHTTP(response, request)
			if got := response.Header().Get(scoring.HeaderQueueTime); got != want {
				t.Errorf("%s with the header %q: queue time = %q, want %q", path, asked, got, want)
			}
		}
	}
}
