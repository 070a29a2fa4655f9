package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestTokenList_EscapesNames(t *testing.T) {
	t.Parallel()
	const name = "a\nb\x1b[2J"
	tokens := []wire.Token{{ID: "t1", Name: name, By: name, Node: wire.RoleWorker, NodeID: name}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if err := json.NewEncoder(w).Encode(tokens); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()
	var stdout, stderr strings.Builder
	Main(t.Context(), []string{"cohort", "token", "list", "--addr", server.URL}, nil, &stdout, &stderr, nil)
	if got := strings.Count(stdout.String(), "a b [2J"); got != 3 {
		t.Errorf("escaped names = %d, want 3; stdout = %q, stderr = %q", got, stdout.String(), stderr.String())
	}
}
