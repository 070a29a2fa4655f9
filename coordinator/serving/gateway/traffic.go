package gateway

import (
	"maps"
	"net/http"
	"time"

	"cohort/coordinator/wire"
)

// settleSeconds is the age at which a second is reported. By then, every request that ended in it has reached its meter.
const settleSeconds = 2

// countUnrouted counts a request that has failed for lack of a replica, unless a version's statistics have the failure.
// Such requests have separate meters, because they say nothing about a version and must not cause a rollback.
func (s *replicaSearch) countUnrouted() {
	if s.batch || len(s.failedVersions) > 0 || len(s.candidates()) > 0 {
		return
	}
	now := time.Now()
	s.g.unrouted.get(s.name, 0).addRequest(now, now.Sub(s.started), true)
}

func (g *Gateway) recentTraffic(now time.Time) *wire.RecentTraffic {
	seconds := append(g.meters.settledSeconds(now), g.unrouted.settledSeconds(now)...)
	return &wire.RecentTraffic{Through: now.Unix() - settleSeconds, Seconds: seconds}
}

// settledSeconds returns the seconds that the meters still hold, except for those younger than settleSeconds.
func (m *meters) settledSeconds(now time.Time) (seconds []wire.TrafficSecond) {
	m.mu.Lock()
	byVersion := maps.Clone(m.byVersion)
	m.mu.Unlock()

	for key, versionMeter := range byVersion {
		for _, second := range versionMeter.copySeconds() {
			if second.at > now.Unix()-windowSeconds && second.at <= now.Unix()-settleSeconds {
				seconds = append(seconds, second.toWire(key.model))
			}
		}
	}
	return seconds
}

// copySeconds returns a copy of the ring buffer, so that requests do not wait while the caller reads it.
func (m *meter) copySeconds() [windowSeconds]secondStats {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seconds
}

func (s *secondStats) toWire(model string) wire.TrafficSecond {
	latency := map[int]int64{}
	for bucket, count := range s.latency {
		if count > 0 {
			latency[bucket] = count
		}
	}
	return wire.TrafficSecond{Model: model, At: s.at, Requests: s.requests, Errors: s.errors, Latency: latency}
}

// recordTraffic adds the traffic splits and this gateway's requests to the leader's history. A follower discards its history,
// which would have a gap if the node became the leader again.
func (g *Gateway) recordTraffic() {
	if _, isLeader := g.Serving(); !isLeader {
		g.traffic.discardAll()
		return
	}
	now := time.Now()
	g.traffic.followDeployments(now, g.table.Load().models)
	g.traffic.addReport(now, wire.GatewayReport{Gateway: g.ID, Traffic: g.recentTraffic(now)})
}

// showTraffic handles GET /v1/deployments/{model}/history on the leader.
func (g *Gateway) showTraffic(r *http.Request) (wire.TrafficHistory, error) {
	m, err := g.currentTable().find(r.PathValue("model"))
	if err != nil {
		return wire.TrafficHistory{}, err
	}
	return g.Traffic(m.name), nil
}

// Traffic returns a model's traffic in the last hour. Only the leader has any.
func (g *Gateway) Traffic(model string) wire.TrafficHistory {
	return g.traffic.lastHour(time.Now(), model)
}
