package systemtest

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestDoctor_ReportsTheErrorsOfCoordinators(t *testing.T) {
	t.Parallel()
	type finding struct{ Check, Status, Detail string }
	for name, c := range map[string]struct {
		checkup *wire.Checkup // if nil, the coordinators cannot be listed
		check   string
		detail  string
	}{
		"no list":               {nil, "coordinators", "cannot be listed"},
		"unreadable audit file": {&wire.Checkup{UnreadableAuditFiles: []string{"7.jsonl"}}, "files", "7.jsonl"},
		"corrupt snapshot":      {&wire.Checkup{Time: 2, LastCorruptSnapshot: 1}, "files", "snapshot"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			responses := map[string][]any{"GET /v1/status": {wire.StatusReply{Leader: "c1"}}, "GET /v1/nodes": {[]wire.NodeView{}}}
			if c.checkup != nil {
				responses["GET /v1/coordinators"] = []any{[]wire.Coordinator{{ID: "c1"}}}
				responses["GET /v1/checkup"] = []any{*c.checkup}
			}
			_, url := newFake(t, responses)
			o := cohort(t, "", nil, "doctor", "--addr", url, "--data-dir", t.TempDir(), "-o", "json")
			var got []finding
			if err := json.Unmarshal([]byte(o.out), &got); err != nil {
				t.Fatalf("%+v: %v", o, err)
			}
			isWanted := func(f finding) bool {
				return f.Check == c.check && f.Status == "warn" && strings.Contains(f.Detail, c.detail)
			}
			if !slices.ContainsFunc(got, isWanted) {
				t.Errorf("got %+v, want a warning of the check %q with %q", got, c.check, c.detail)
			}
		})
	}
}

func TestStalledLeader_IsReportedByDoctorAndAlertList(t *testing.T) {
	t.Parallel()
	const reason = "the leader cannot commit"
	_, url := newFake(t, map[string][]any{
		"GET /v1/status":       {wire.StatusReply{Leader: "c1"}},
		"GET /v1/nodes":        {[]wire.NodeView{}},
		"GET /v1/alerts":       {[]wire.AlertView{}},
		"GET /v1/coordinators": {[]wire.Coordinator{{ID: "c1", Leader: true, Fault: reason}}},
		"GET /v1/checkup":      {wire.Checkup{Stall: reason}},
	})
	cohort(t, "", nil, "doctor", "--addr", url, "--data-dir", t.TempDir()).expect(t, 7, reason)
	cohort(t, "", nil, "alert", "list", "--addr", url).expect(t, 0, reason)
}
