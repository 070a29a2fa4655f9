package wire

// TrafficHistory is a model's traffic in the last hour, at all coordinators that reach the leader. It is kept in the leader's
// memory, so a new leader starts a new history. Batch requests are not counted.
type TrafficHistory struct {
	Since    int64          `json:"since_ms"`    // start of the history
	Interval int64          `json:"interval_ms"` // time that each point covers
	Points   []TrafficPoint `json:"points"`      // every complete interval, oldest first
	Moves    []TrafficMove  `json:"moves"`       // the latest changes of the traffic split, oldest first
	// Uncounted is always empty.
	Uncounted []string `json:"uncounted,omitempty"`
}

// TrafficPoint counts the requests to all versions of a model in one interval.
type TrafficPoint struct {
	Time     int64   `json:"time_ms"` // start of the interval
	Requests int64   `json:"requests"`
	Errors   int64   `json:"errors"`
	P99MS    float64 `json:"p99_ms,omitempty"` // absent without requests
}

// TrafficMove is a change of a model's traffic split, such as a step of a rollout or a rollback.
type TrafficMove struct {
	Time   int64   `json:"time_ms"`
	Routes []Route `json:"routes"` // the new split, sorted by version
}

// RecentTraffic has a gateway's requests in the last few seconds. Consecutive reports overlap, so a lost report loses no request.
type RecentTraffic struct {
	Through int64           `json:"through"` // the last second that is covered, in Unix seconds on the gateway's clock
	Seconds []TrafficSecond `json:"seconds"`
}

// TrafficSecond counts a gateway's requests to one version of a model in one second.
type TrafficSecond struct {
	Model    string        `json:"model"`
	At       int64         `json:"at"` // Unix seconds on the gateway's clock
	Requests int64         `json:"requests"`
	Errors   int64         `json:"errors"`
	Latency  map[int]int64 `json:"latency"` // request counts by bucket of the gateway's latency histogram
}
