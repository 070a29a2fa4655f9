package systemtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestJobList_OmitsReplicasOnlyFromTheDefaultTable(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("omit_replicas") == "true" {
			fmt.Fprint(w, `[]`)
			return
		}
		fmt.Fprint(w, `[{"id": "latin-v1-abc", "kind": "serve"}]`)
	}))
	defer server.Close()
	for flags, want := range map[string]bool{"": false, "--status running": false, "--all": true, "-q": true, "-o json": true, "--name latin-v1": true} {
		o := cohort(t, "", nil, strings.Fields("job list --addr "+server.URL+" "+flags)...)
		o.expect(t, 0, "")
		if got := strings.Contains(o.out, "latin-v1-abc"); got != want {
			t.Errorf("job list %s: lists the replicas' job: %t, want %t", flags, got, want)
		}
	}
}
