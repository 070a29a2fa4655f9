package membership

import (
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

func TestExplainWait_WarnsOnceWithTheRightAdvice(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		listed wire.Coordinator
		want   string
	}{
		"a member is down at this address":  {wire.Coordinator{ID: "old", Raft: "a:2", HTTP: "a:1"}, "node remove old"},
		"gossip has not noticed its end":    {wire.Coordinator{ID: "old", Raft: "a:2", HTTP: "a:1", Alive: true}, "node remove old"},
		"the member has moved":              {wire.Coordinator{ID: "old", Raft: "a:2", HTTP: "b:1", Alive: true}, "cohort doctor"},
		"a member is down elsewhere":        {wire.Coordinator{ID: "old", Raft: "b:2", HTTP: "b:1"}, "cohort doctor"},
		"the member is this coordinator":    {wire.Coordinator{ID: "new", Raft: "a:2", HTTP: "a:1"}, "cohort doctor"},
		"the contact belongs to no cluster": {wire.Coordinator{ID: "other", HTTP: "b:1", Alive: true}, "without join"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			contact := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				_ = json.NewEncoder(w).Encode([]wire.Coordinator{c.listed})
			}))
			defer contact.Close()
			var logged strings.Builder
			log := slog.New(slog.NewTextHandler(&logged, nil))
			config := Config{
				Core: service.Core{ID: "new", Log: log}, HTTPAddr: "a:1", RaftAddr: "a:2",
				Contacts: []string{contact.Listener.Addr().String()}, Transport: &http.Transport{},
			}
			n := &Node{Config: config, peers: openPeers("", nil, log)}

			for range 2 {
				n.explainWait(t.Context(), errors.New("not admitted"))
			}

			got := logged.String()
			if !strings.Contains(got, c.want) {
				t.Errorf("got %q, want a warning with %q", got, c.want)
			}
			if count := strings.Count(got, "level=WARN"); count != 1 {
				t.Errorf("got %d warnings, want 1", count)
			}
		})
	}
}
