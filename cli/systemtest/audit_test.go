package systemtest

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func TestAudit_ListsActionsWithTheirCallers(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	run := func(args ...string) outcome {
		t.Helper()
		return cohort(t, "", []string{"USER=ann"}, append(append([]string{"audit"}, args...), "--addr", url)...)
	}
	poll.Until(t, "the new cluster accepts an attempt", func() bool {
		status, _ := post(t, url+"/v1/students/student-bob/attempts", "application/json", `{"id":"1","skill":"1","correct":true}`)
		return status != http.StatusServiceUnavailable
	})
	cohort(t, "", []string{"USER=ann"}, "alert", "silence", "--all", "--for", "1h", "--reason", "x", "--addr", url).expect(t, 0, "")
	poll.Until(t, "both are recorded", func() bool { return strings.Contains(run("tail").out, "put_silence") })
	o := run("tail", "--since", "1h")
	if !strings.Contains(o.out, "  ann  127.0.0.1  put_silence  si-") || !strings.Contains(o.out, "append_attempts  1 attempt of 1 student\n") || strings.Contains(o.out, "bob") {
		t.Errorf("got %+v", o)
	}
	if o := run("tail", "--student", "student-bob", "-o", "json"); strings.Count(o.out, "\n") != 1 || !strings.Contains(o.out, `"what":"append_attempts"`) {
		t.Errorf("of a student: %+v", o)
	}
	if o := run("tail", "--student", "student-bob"); !strings.Contains(o.out, "  append_attempts  1 attempt of this student\n") {
		t.Errorf("of a student: %+v", o)
	}
	if o := run("tail", "--student", "nobody"); o.code != 0 || o.out != "" {
		t.Errorf("of nobody: %+v", o)
	}
	if o := run("verify"); o.code != 0 || !strings.Contains(o.out, "whole") {
		t.Errorf("verify: %+v", o)
	}
	path := filepath.Join(t.TempDir(), "audit.jsonl")
	run("export", "--to", path).expect(t, 0, "")
	checkChain(t, path)
	run("export").expect(t, 2, "--to is required")
	run("tail", "--since", "yesterday").expect(t, 2, `--since "yesterday" is not a positive duration`)
}

// checkChain checks that each line of an exported trail holds the hash of the line before.
func checkChain(t *testing.T, path string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, n := "", 0
	for text := range strings.Lines(string(text)) {
		var l wire.AuditLine
		if err := json.Unmarshal([]byte(text), &l); err != nil || l.Before != before {
			t.Errorf("line %d: %s, %v; the one before has the hash %s", n+1, text, err, before)
		}
		sum := sha256.Sum256([]byte(strings.TrimSuffix(text, "\n")))
		before, n = hex.EncodeToString(sum[:]), n+1
	}
	if n < 3 {
		t.Errorf("%d lines", n)
	}
}

// Records are printed in time order, and a write that two coordinators recorded is printed once. The command warns that
// the records of an unreachable coordinator are missing.
func TestAudit_MergesRecordsOfAllCoordinators(t *testing.T) {
	t.Parallel()
	page := func(lines ...wire.AuditLine) wire.AuditPage {
		p := wire.AuditPage{Next: 100, End: true}
		for _, l := range lines {
			text, err := json.Marshal(l)
			if err != nil {
				t.Fatal(err)
			}
			p.Lines = append(p.Lines, text)
		}
		return p
	}
	write := wire.AuditLine{Time: 2000, Kind: wire.AuditWrite, Log: 7, Who: "ann", What: "stop_job", On: "j", Result: "ok"}
	read := wire.AuditLine{Time: 1000, Kind: wire.AuditRequest, Log: 6, Who: "bob", From: "10.0.0.1", What: "GET /v1/x", Students: []string{"h"}, Result: "200"}
	whole, broken := wire.AuditCheck{Coordinator: "c1", First: 1, Last: 9}, wire.AuditCheck{Coordinator: "c2", First: 1, Last: 3}
	broken.Faults = []wire.AuditFault{{Seq: 4, File: "1.jsonl", Text: "line 4 was changed"}}
	all := []wire.Coordinator{{ID: "c1"}, {ID: "c2"}, {ID: "c3"}}
	unreachable := &wire.Error{Code: wire.CodeNoLeader, Message: "coordinator c3 does not respond to coordinator c1"}
	_, first := newFake(t, map[string][]any{
		"GET /v1/coordinators":                 {all},
		"GET /v1/audit/removed":                {[]wire.AuditCheck{}},
		"GET /v1/coordinators/c1/audit":        {page(write)},
		"GET /v1/coordinators/c1/audit/verify": {whole},
		"GET /v1/coordinators/c2/audit":        {page(read, write)},
		"GET /v1/coordinators/c2/audit/verify": {broken},
		"GET /v1/coordinators/c3/audit":        {unreachable},
		"GET /v1/coordinators/c3/audit/verify": {unreachable},
	})
	o := cohort(t, "", nil, "audit", "tail", "--addr", first)
	const want = "1970-01-01 00:00:01Z  bob  10.0.0.1  GET /v1/x  1 student  200\n1970-01-01 00:00:02Z  ann  -  stop_job  j  ok\n"
	if o.code != 0 || o.out != want || !strings.Contains(o.err, "coordinator c3 is not responding") {
		t.Errorf("got %+v", o)
	}
	o = cohort(t, "", nil, "audit", "verify", "--addr", first)
	o.expect(t, 1, "the audit trail of c2 failed verification: audit/1.jsonl: line 4 was changed")
	if !strings.Contains(o.out, "c1           1–9    -                     whole") || !strings.Contains(o.out, "cannot be checked") {
		t.Errorf("got %s", o.out)
	}
	broken.Faults = []wire.AuditFault{{Seq: 1, Time: time.Now().Add(-2 * time.Hour).UnixMilli(), Text: "lines 1 to 3 are missing"}}
	_, moved := newFake(t, map[string][]any{
		"GET /v1/coordinators": {all[:1]}, "GET /v1/audit/verify": {broken}, "GET /v1/audit/removed": {[]wire.AuditCheck{}},
	})
	cohort(t, "", nil, "audit", "verify", "--addr", moved).expect(t, 1, "lines 1 to 3 are missing")
	cohort(t, "", nil, "audit", "verify", "--since", "3h", "--addr", moved).expect(t, 1, "lines 1 to 3 are missing")
	cohort(t, "", nil, "audit", "verify", "--since", "1h", "--addr", moved).expect(t, 0, "")
	cohort(t, "", nil, "audit", "export", "--to", filepath.Join(t.TempDir(), "x"), "--addr", first).expect(t, 7, unreachable.Message)
}

func TestNodeRemove_WarnsUnlessAuditTrailIsArchived(t *testing.T) {
	for want, response := range map[string]any{
		"is archived in /mnt/audit":             wire.AuditArchive{To: "/mnt/audit"},
		"was not archived: audit.to is not set": wire.AuditArchive{},
		"was not archived: disk full":           &wire.Error{Code: wire.CodeInternal, Message: "disk full"},
	} {
		_, url := newFake(t, map[string][]any{
			"GET /v1/nodes":                          {[]wire.NodeView{}},
			"GET /v1/coordinators":                   {[]wire.Coordinator{{ID: "c2"}}},
			"POST /v1/coordinators/c2/audit/archive": {response},
			"POST /v1/coordinators/c2/remove":        {struct{}{}},
		})
		cohort(t, "", nil, "node", "remove", "c2", "--addr", url).expect(t, 0, want)
	}
}

func TestAuditVerify_NamesMissingTrailOfRemovedCoordinator(t *testing.T) {
	missing := []wire.AuditFault{{Time: time.Now().Add(-2 * time.Hour).UnixMilli(), Text: "missing"}}
	_, url := newFake(t, map[string][]any{
		"GET /v1/coordinators":  {[]wire.Coordinator{{ID: "c1"}}},
		"GET /v1/audit/verify":  {wire.AuditCheck{Coordinator: "c1"}},
		"GET /v1/audit/removed": {[]wire.AuditCheck{{Coordinator: "c2", Archive: "/mnt/audit"}, {Coordinator: "c3", Head: &wire.AuditHead{Seq: 9}, Faults: missing}}},
	})
	cohort(t, "", nil, "audit", "verify", "--addr", url).expect(t, 1, "the audit trail of c3")
	o := cohort(t, "", nil, "audit", "verify", "--since", "1h", "--addr", url)
	if o.code != 0 || !strings.Contains(o.out, "archived in /mnt/audit") || strings.Count(o.out, "whole") != 1 {
		t.Errorf("with --since: got %+v, want success, the archive of c2, and only c1 whole", o)
	}
}
