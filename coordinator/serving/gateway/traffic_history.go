package gateway

import (
	"maps"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// Sizes of a model's traffic history, which takes about 25 KB.
const (
	trafficInterval = 10 * time.Second
	trafficPoints   = int64(time.Hour / trafficInterval)
	openPoints      = 3   // the newest points keep their latency histograms, because reports can still add to them
	maxTrafficMoves = 100 // older changes of the traffic split are dropped

	// trafficDelay is the time after an interval's end by which every gateway has reported it.
	trafficDelay = settleSeconds*time.Second + reportInterval
)

// trafficHistory is the leader's record of the last hour. The zero value ignores reports until followDeployments is called.
type trafficHistory struct {
	mu      sync.Mutex               // guards the fields below
	first   int64                    // the first complete interval of this leadership; see intervalAt
	byModel map[string]*modelTraffic // the models that were deployed in the last hour; nil on a follower
	cursors map[string]reportCursor  // by the gateway's ID
}

// reportCursor says which seconds of a gateway have been counted.
type reportCursor struct {
	through  int64 // see wire.RecentTraffic
	advanced time.Time
}

// modelTraffic is the history of one model.
type modelTraffic struct {
	points     [trafficPoints]wire.TrafficPoint  // ring buffer, by interval
	histograms [openPoints][latencyBuckets]int64 // ring buffer, by interval
	deployedAt time.Time                         // when the model was last seen in the routing table
	routes     []wire.Route
	moves      []wire.TrafficMove
}

// intervalAt returns the number of the interval that contains a time, counted from the Unix epoch.
func intervalAt(t time.Time) int64 { return t.UnixMilli() / trafficInterval.Milliseconds() }

// intervalStart returns the start of an interval in Unix milliseconds.
func intervalStart(interval int64) int64 { return interval * trafficInterval.Milliseconds() }

func (h *trafficHistory) discardAll() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.byModel = nil
	h.cursors = nil
}

// followDeployments records changes of the traffic splits, and removes the entries that have expired.
func (h *trafficHistory) followDeployments(now time.Time, deployed map[string]*model) {
	h.mu.Lock()
	defer h.mu.Unlock()
	next := intervalAt(now) + 1
	isNew := h.byModel == nil || next < h.first // the clock may have been set back
	if isNew {
		h.first = next
		h.byModel = map[string]*modelTraffic{}
		h.cursors = map[string]reportCursor{}
	}
	// A cursor expires, so that a gateway whose clock was set back is counted again.
	maps.DeleteFunc(h.cursors, func(_ string, c reportCursor) bool { return now.Sub(c.advanced) > 2*windowSeconds*time.Second })
	maps.DeleteFunc(h.byModel, func(_ string, m *modelTraffic) bool { return now.Sub(m.deployedAt) > time.Hour })
	for name := range deployed {
		if h.byModel[name] == nil {
			h.byModel[name] = &modelTraffic{}
		}
	}
	for name, traffic := range h.byModel {
		var routes []wire.Route
		if m := deployed[name]; m != nil {
			routes = m.routes
			traffic.deployedAt = now
		}
		if !isNew && !slices.Equal(traffic.routes, routes) {
			traffic.moves = append(traffic.moves, wire.TrafficMove{Time: now.UnixMilli(), Routes: routes})
		}
		traffic.routes = routes
		traffic.dropBefore(now.Add(-time.Hour))
	}
}

func (m *modelTraffic) dropBefore(start time.Time) {
	m.moves = slices.DeleteFunc(m.moves, func(move wire.TrafficMove) bool { return move.Time < start.UnixMilli() })
	m.moves = slices.Delete(m.moves, 0, max(0, len(m.moves)-maxTrafficMoves))
}

// addReport counts the seconds that the gateway has not reported before. It dates them by their age, because clocks may differ.
func (h *trafficHistory) addReport(now time.Time, received wire.GatewayReport) {
	h.mu.Lock()
	defer h.mu.Unlock()
	recent := received.Traffic
	if recent == nil {
		return
	}
	counted := h.cursors[received.Gateway].through
	if h.byModel == nil || recent.Through <= counted {
		return
	}
	h.cursors[received.Gateway] = reportCursor{through: recent.Through, advanced: now}
	for _, second := range recent.Seconds {
		traffic := h.byModel[second.Model]
		age := recent.Through - second.At + settleSeconds
		isRecent := age >= settleSeconds && age < windowSeconds
		if traffic != nil && isRecent && second.At > counted {
			traffic.addSecond(intervalAt(now.Add(-time.Duration(age)*time.Second)), second)
		}
	}
}

func (m *modelTraffic) addSecond(interval int64, second wire.TrafficSecond) {
	point := &m.points[interval%trafficPoints]
	histogram := m.histograms[interval%openPoints][:]
	if point.Time != intervalStart(interval) {
		*point = wire.TrafficPoint{Time: intervalStart(interval)}
		clear(histogram)
	}
	point.Requests += second.Requests
	point.Errors += second.Errors
	for bucket := range histogram {
		histogram[bucket] += second.Latency[bucket]
	}
	point.P99MS = p99Millis(histogram, point.Requests)
}

// lastHour returns a model's history.
func (h *trafficHistory) lastHour(now time.Time, name string) wire.TrafficHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	hour := wire.TrafficHistory{
		Since:    now.UnixMilli(),
		Interval: trafficInterval.Milliseconds(),
		Points:   []wire.TrafficPoint{},
		Moves:    []wire.TrafficMove{},
	}
	traffic := h.byModel[name]
	if traffic == nil {
		return hour
	}
	first := max(h.first, intervalAt(now)-trafficPoints+1)
	hour.Since = intervalStart(first)
	hour.Moves = append(hour.Moves, traffic.moves...)
	for interval := first; interval < intervalAt(now.Add(-trafficDelay)); interval++ {
		point := traffic.points[interval%trafficPoints]
		if point.Time != intervalStart(interval) {
			point = wire.TrafficPoint{Time: intervalStart(interval)}
		}
		hour.Points = append(hour.Points, point)
	}
	return hour
}
