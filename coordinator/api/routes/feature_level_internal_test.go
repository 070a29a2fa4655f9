package routes

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestIsWorkerTooOld_RefusesWorkerBeforePreviousRelease(t *testing.T) {
	tests := []struct {
		name      string
		header    string
		isRefused bool
	}{
		{name: "this release", header: strconv.Itoa(featurelevel.Newest)},
		{name: "reports the oldest level", header: strconv.Itoa(featurelevel.Oldest)},
		{name: "reports a lower level", header: strconv.Itoa(featurelevel.Oldest - 1), isRefused: true},
		{name: "reports no level", isRefused: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/nodes/w1/register", nil)
			r.Header.Set(wire.HeaderFeatureLevel, test.header)
			if got := isWorkerTooOld(r); got != test.isRefused {
				t.Errorf("isWorkerTooOld() = %t, want %t", got, test.isRefused)
			}
		})
	}
}
