package routes

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestIsWorkerTooOld_RefusesWorkerBeforePreviousRelease(t *testing.T) {
	tests := []struct {
		name          string
		header        string
		crossVersions []int
		isRefused     bool
	}{
		{name: "this release", header: strconv.Itoa(featurelevel.Newest)},
		{name: "reports the oldest level", header: strconv.Itoa(featurelevel.Oldest)},
		{name: "reports a lower level", header: strconv.Itoa(featurelevel.Oldest - 1), crossVersions: []int{1, 2}, isRefused: true},
		{name: "release 1.29", crossVersions: []int{1, 2}},
		{name: "release 1.28", crossVersions: []int{1}, isRefused: true},
		{name: "reports no stage versions", isRefused: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/nodes/w1/register", nil)
			r.Header.Set(wire.HeaderFeatureLevel, test.header)
			worker := wire.Node{ID: "w1"}
			if test.crossVersions != nil {
				worker.Stages = map[stagekind.Kind][]int{stagekind.Cross: test.crossVersions}
			}
			if got := isWorkerTooOld(r, &worker); got != test.isRefused {
				t.Errorf("isWorkerTooOld() = %t, want %t", got, test.isRefused)
			}
		})
	}
}
