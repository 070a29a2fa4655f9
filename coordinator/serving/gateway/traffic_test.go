package gateway

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// trafficNode is a gateway without background tasks, which serves the model "m".
type trafficNode struct {
	*Gateway
	isLeader bool
}

func newTrafficNode(id string, isLeader bool) *trafficNode {
	n := &trafficNode{isLeader: isLeader}
	n.Gateway = New(Config{
		ID: id, State: state.New(), Logger: slog.New(slog.DiscardHandler),
		Deployments: func() []Deployed { return []Deployed{{Model: "m", Routes: trafficRoutes(100)}} },
		Serving:     func() (context.Context, bool) { return context.Background(), n.isLeader },
		LeaderURL:   func() string { return "direct://leader" },
	})
	n.passSeconds(10) // the history starts with the next interval
	return n
}

// RoundTrip receives another gateway's report.
func (n *trafficNode) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	err := n.receiveReport(w, r)
	return w.Result(), err
}

func (n *trafficNode) passSeconds(seconds int) {
	for range seconds {
		n.recordTraffic()
		<-time.After(time.Second)
	}
}

func (n *trafficNode) splitTraffic(percents ...int) {
	n.table.Store(newTable(nil, []Deployed{{Model: "m", Routes: trafficRoutes(percents...)}}))
	n.passSeconds(2)
}

func (n *trafficNode) lastHour() wire.TrafficHistory { return n.traffic.lastHour(time.Now(), "m") }

func (n *trafficNode) totalRequests() (total int64) {
	for _, point := range n.lastHour().Points {
		total += point.Requests
	}
	return total
}

func TestTrafficHistory_CountsEachRequestOfEveryGatewayOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		follower := newTrafficNode("c2", false)
		leader := newTrafficNode("c1", true)
		follower.transport.RegisterProtocol("direct", leader)
		start := time.Now().UnixMilli()
		for second := range 45 {
			if second%4 == 0 { // the other reports are lost
				follower.sendReport(t.Context())
				follower.sendReport(t.Context())
			}
			if second < 10 {
				leader.meters.get("m", 1).addRequest(time.Now(), time.Millisecond, false)
				follower.meters.get("m", 2).addRequest(time.Now(), 100*time.Millisecond, second < 3)
			}
			if second == 30 { // this interval reuses the first interval's histogram
				leader.meters.get("m", 1).addRequest(time.Now(), 2*time.Millisecond, false)
			}
			leader.passSeconds(1)
		}
		want := []wire.TrafficPoint{
			{Time: start, Requests: 20, Errors: 3, P99MS: 106.496},
			{Time: start + 10_000},
			{Time: start + 20_000},
			{Time: start + 30_000, Requests: 1, P99MS: 2.048},
		}
		if diff := cmp.Diff(want, leader.lastHour().Points); diff != "" {
			t.Errorf("points (-want +got):\n%s", diff)
		}
	})
}

func TestTrafficHistory_CountsRequestsWithoutAReplicaAsErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		follower := newTrafficNode("c2", false)
		leader := newTrafficNode("c1", true)
		follower.transport.RegisterProtocol("direct", leader)
		search := replicaSearch{g: follower.Gateway, name: "m", candidates: func() []*replica { return nil }}
		_, _, err := search.run(t.Context())
		if !errors.Is(err, errNoReplica) {
			t.Fatalf("error = %v, want %v", err, errNoReplica)
		}
		leader.passSeconds(settleSeconds)
		follower.sendReport(t.Context())
		if got := leader.Live("m"); len(got) != 0 {
			t.Errorf("rollout statistics = %v, want none", got)
		}
		leader.passSeconds(20)
		if got := leader.lastHour().Points[0].Errors; got != 1 {
			t.Errorf("errors = %d, want 1", got)
		}
	})
}

func TestTrafficHistory_ToleratesWrongClocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := newTrafficNode("c1", true)
		leader.passSeconds(5)
		for _, offset := range []time.Duration{24 * time.Hour, -24 * time.Hour} {
			at := time.Now().Add(offset).Unix()
			recent := &wire.RecentTraffic{Through: at, Seconds: []wire.TrafficSecond{{Model: "m", At: at, Requests: 1}}}
			leader.traffic.addReport(time.Now(), wire.GatewayReport{Gateway: "c2", Traffic: recent})
			leader.passSeconds(30)
		}
		if got := leader.totalRequests(); got != 2 {
			t.Errorf("requests = %d, want 2", got)
		}
	})
}

func TestTrafficHistory_KeepsOneHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := newTrafficNode("c1", true)
		leader.countRequest("m", 1, time.Now(), false)
		leader.splitTraffic(90, 10)
		leader.passSeconds(59 * 60)
		if got := leader.totalRequests(); got != 1 {
			t.Errorf("requests after 59 minutes = %d, want 1", got)
		}

		leader.passSeconds(125)
		hour := leader.lastHour()
		if got := leader.totalRequests(); got != 0 {
			t.Errorf("requests after 61 minutes = %d, want 0", got)
		}
		if got := len(hour.Points); got != 359 {
			t.Errorf("complete intervals = %d, want 359", got)
		}
		if len(hour.Moves) != 0 {
			t.Errorf("moves = %v, want none", hour.Moves)
		}
	})
}

func TestTrafficHistory_MarksTheLatestMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := newTrafficNode("c1", true)
		want := []wire.TrafficMove{{Time: time.Now().UnixMilli(), Routes: trafficRoutes(90, 10)}}
		leader.splitTraffic(90, 10)
		if diff := cmp.Diff(want, leader.lastHour().Moves); diff != "" {
			t.Errorf("moves (-want +got):\n%s", diff)
		}
		for range maxTrafficMoves {
			leader.splitTraffic(50, 50)
			leader.splitTraffic(100)
		}
		if got := len(leader.lastHour().Moves); got != maxTrafficMoves {
			t.Errorf("moves = %d, want %d", got, maxTrafficMoves)
		}
	})
}

func TestTrafficHistory_OutlivesADeploymentByOneHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := newTrafficNode("c1", true)
		leader.countRequest("m", 1, time.Now(), false)
		leader.splitTraffic()
		leader.passSeconds(60)
		leader.splitTraffic(100)
		if got := leader.totalRequests(); got != 1 {
			t.Errorf("requests after a stop and a start = %d, want 1", got)
		}
		leader.splitTraffic()
		leader.passSeconds(60 * 60)
		if got := len(leader.traffic.byModel); got != 0 {
			t.Errorf("histories an hour after the deployment's end = %d, want 0", got)
		}
	})
}

func TestTrafficHistory_RestartsWithEachLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := newTrafficNode("c1", true)
		node.isLeader = false
		node.passSeconds(60)
		node.traffic.addReport(time.Now(), wire.GatewayReport{Gateway: "late", Traffic: &wire.RecentTraffic{Through: 1}})
		node.isLeader = true
		want := time.Now().Add(trafficInterval).UnixMilli()
		node.passSeconds(30)
		if got := node.lastHour().Since; got != want {
			t.Errorf("start of the history = %d, want %d", got, want)
		}
	})
}
