package doctor

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// serveFixed returns a client of a server that has a fixed response for each path.
func serveFixed(t *testing.T, responses map[string]any) *client.Client {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response := responses[r.URL.Path]
		if failure, ok := response.(*wire.Error); ok {
			w.WriteHeader(failure.Code.Status())
		}
		_ = json.NewEncoder(w).Encode(response) // the client reports a broken response
	}))
	t.Cleanup(server.Close)
	api := client.New([]string{server.URL}, client.Options{Patience: time.Nanosecond})
	t.Cleanup(api.Close)
	return api
}

func TestCheck_NamesOnlyTheBrokenCoordinators(t *testing.T) {
	t.Parallel()
	healthy := wire.Checkup{Stream: true}
	for _, tc := range []struct {
		name       string
		changes    map[string]any
		wantOutage string
		want       map[string]string // details of the warnings, by check
	}{
		{name: "healthy", want: map[string]string{}},
		{
			name: "no leader",
			changes: map[string]any{
				"/v1/nodes":                   &wire.Error{Code: wire.CodeNoLeader, Message: "1 of 2 coordinators up"},
				"/v1/coordinators/c2/checkup": &wire.Error{Code: wire.CodeNoLeader, Message: "c2 does not respond to c1"},
			},
			wantOutage: "1 of 2 coordinators up", want: map[string]string{"coordinators": "c2 does not respond"},
		},
		{
			name: "stalled leader",
			changes: map[string]any{
				"/v1/coordinators/c1/checkup": wire.Checkup{Stream: true, Stall: "it cannot commit"},
				"/v1/coordinators/c2/checkup": wire.Checkup{Stream: true, DiskFault: "a write has stalled"},
			},
			wantOutage: "it cannot commit", want: map[string]string{"disks": "on c2, a write has stalled"},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			responses := map[string]any{
				"/v1/coordinators":            []wire.Coordinator{{ID: "c1", Leader: true}, {ID: "c2"}},
				"/v1/coordinators/c1/checkup": healthy,
				"/v1/coordinators/c2/checkup": healthy,
			}
			maps.Copy(responses, tc.changes)
			report, err := Check(t.Context(), serveFixed(t, responses))
			if err != nil {
				t.Fatal(err)
			}
			outage := ""
			if report.Outage != nil {
				outage = report.Outage.Error()
			}
			if outage != tc.wantOutage {
				t.Errorf("outage = %q, want %q", outage, tc.wantOutage)
			}
			got := map[string]string{}
			for _, f := range report.Findings {
				if f.Status != "ok" && f.Check != "clocks" { // the fixed checkups have no time
					got[f.Check] = f.Detail
				}
			}
			if d := cmp.Diff(tc.want, got); d != "" {
				t.Errorf("warnings (-want +got):\n%s", d)
			}
		})
	}
}
