package membership

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// fixedStatus is a transport that responds to every request with the same status.
type fixedStatus wire.StatusReply

func (s fixedStatus) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	err := json.NewEncoder(w).Encode(s)
	return w.Result(), err
}

func TestCountCoordinators_ReportsElectedLeaderOnlyWithoutQuorum(t *testing.T) {
	t.Parallel()
	voters := []string{"c1", "c2", "c3"} // c1 counts, c2 responds, and c3 is down
	others := []string{"c2"}
	for _, c := range []struct {
		name   string
		leader leadership
		status fixedStatus
		want   *Majority
	}{
		{name: "replaying the log", leader: leaderElected, status: fixedStatus{Leader: "c1"}},
		{
			name: "full follower", leader: leaderElected, status: fixedStatus{Leader: "c1", DiskFull: true},
			want: &Majority{Up: 2, Voters: 3, Full: others, Others: others},
		},
		{
			name: "stalled leader", leader: leaderStalled, status: fixedStatus{Leader: "c1"},
			want: &Majority{Up: 2, Voters: 3, Others: others},
		},
		{name: "election", leader: leaderUnknown, want: &Majority{Up: 2, Voters: 3, Others: others}},
		{
			name: "other leader", leader: leaderUnknown, status: fixedStatus{Leader: "c3"},
			want: &Majority{Up: 2, Voters: 3, Others: others, Excluded: true, OtherLeader: "c3"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c.status.Node = "c2"
				c.status.Peers = voters
				n := &Node{Config: Config{Core: service.Core{ID: "c1"}, Transport: &http.Transport{}}}
				n.DiskFull = func() bool { return false }
				n.Transport.RegisterProtocol("http", c.status)
				n.peers = openPeers("", nil, slog.New(slog.DiscardHandler))
				n.peers.update(map[string]address{"c2": {HTTP: "c2:80"}}, nil)
				got := n.countCoordinators(t.Context(), voters, c.leader)
				if d := cmp.Diff(c.want, got); d != "" {
					t.Errorf("majority (-want +got):\n%s", d)
				}
			})
		})
	}
}
