package gateway

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// reportAge is the age after which another gateway's report is ignored.
const reportAge = 5 * time.Second

// maxReport is the maximum size of a report's body in bytes.
const maxReport = 4 << 20

// reports holds the latest report from every other gateway. Only the leader receives reports.
type reports struct {
	mu        sync.Mutex        // guards the field below
	byGateway map[string]report // by the gateway's ID
}

// report is a gateway's report with its arrival time.
type report struct {
	at time.Time
	wire.GatewayReport
}

// store stores a report, and removes those that are too old.
func (r *reports) store(received wire.GatewayReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(r.byGateway, func(_ string, old report) bool { return now.Sub(old.at) > reportAge })
	r.byGateway[received.Gateway] = report{now, received}
}

// windows returns the other gateways' statistics for a model, as one map by version for each gateway.
func (r *reports) windows(model string, now time.Time) (all []map[int]wire.LiveWindow) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, received := range r.byGateway {
		if now.Sub(received.at) <= reportAge {
			all = append(all, received.Models[model])
		}
	}
	return all
}

// slowVerdicts returns each other gateway's wire.GatewayReport.Slow.
func (r *reports) slowVerdicts(now time.Time) (all []map[string]bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, received := range r.byGateway {
		if now.Sub(received.at) <= reportAge {
			all = append(all, received.Slow)
		}
	}
	return all
}

// Live returns recent statistics of a model's versions. On the leader they cover all gateways. On a follower they cover
// only this gateway.
func (g *Gateway) Live(model string) map[int]wire.LiveStats {
	now := time.Now()
	seen := map[int][]wire.LiveWindow{}
	for _, by := range append(g.reports.windows(model, now), g.meters.windows(now, model)[model]) {
		for v, w := range by {
			seen[v] = append(seen[v], w)
		}
	}
	all := map[int]wire.LiveStats{}
	for v, windows := range seen {
		all[v] = liveStatistics(v, windows)
	}
	g.addComparison(model, all)
	return all
}

// sendReport sends this gateway's live statistics and the addresses of unresponsive replicas to the leader. It sends
// nothing if this node is the leader.
func (g *Gateway) sendReport(ctx context.Context, silent ...string) {
	seen := g.meters.windows(time.Now(), "") // must run on the leader too, because it removes old meters
	base := g.LeaderURL()
	if _, leads := g.Serving(); leads || base == "" || len(seen)+len(silent) == 0 { //nolint:contextcheck // the leadership context is not needed
		return
	}
	slow := g.table.Load().slowVerdicts(time.Now())
	text, err := json.Marshal(wire.GatewayReport{Gateway: g.ID, Models: seen, Silent: silent, Slow: slow})
	if err != nil {
		g.Logger.Error("live statistics could not be encoded", "error", err)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reportInterval)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, base+"/v1/gateway/stats", bytes.NewReader(text))
	if err != nil {
		return
	}
	reply, err := g.transport.RoundTrip(req)
	if err != nil {
		g.Logger.Debug("the leader did not accept live statistics", "error", err)
		return
	}
	_, _ = io.Copy(io.Discard, reply.Body) // drain the body, so that the connection can be reused
	_ = reply.Body.Close()                 // read only
}

// receiveReport handles POST /v1/gateway/stats on the leader. It stores another gateway's report.
func (g *Gateway) receiveReport(w http.ResponseWriter, r *http.Request) error {
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxReport))
	if err != nil {
		return invalidRequest("the body cannot be read, or is longer than %d bytes", maxReport)
	}
	var received wire.GatewayReport
	if err := json.Unmarshal(text, &received); err != nil || received.Gateway == "" {
		return invalidRequest("the body is not a gateway report")
	}
	g.reports.store(received)
	for _, addr := range received.Silent {
		g.suspects.add(addr)
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// status handles GET /v1/gateway/status. It returns the gateway's models with their replicas and live statistics.
func (g *Gateway) status(w http.ResponseWriter, _ *http.Request) error {
	_, leads := g.Serving()
	quiet := g.sinceContact()
	s := wire.GatewayStatus{Gateway: g.ID, Degraded: quiet > degradedAfter, Leader: leads, Silence: quiet.Seconds(), Models: []wire.GatewayModel{}}
	t := g.table.Load()
	now := time.Now().UnixNano()
	for _, name := range slices.Sorted(maps.Keys(t.models)) {
		m := t.models[name]
		row := wire.GatewayModel{Model: name, Routes: m.routes, Replicas: []wire.GatewayReplica{}, Live: []wire.LiveStats{}}
		for _, v := range slices.Sorted(maps.Keys(m.pools)) {
			for _, r := range m.pools[v] {
				row.Replicas = append(row.Replicas, wire.GatewayReplica{Version: v, Addr: r.addr, Outstanding: r.outstanding.Load(), Shunned: r.isPenalized(now)})
			}
		}
		seen := g.Live(name)
		for _, v := range slices.Sorted(maps.Keys(seen)) {
			row.Live = append(row.Live, seen[v])
		}
		s.Models = append(s.Models, row)
	}
	g.markDegraded(w)
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(s)
}
