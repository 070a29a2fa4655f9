// Package gateway is the entry point for requests to deployed models. It forwards each request to a
// replica selected by the deployment's routes, and fails over to another replica if that replica
// dies. It commits students' attempts to the attempt log (package attempts) before it responds.
package gateway

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/cachesize"
	"cohort/coordinator/serving/history"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/panics"
	"cohort/dataplane/support/sleep"
)

// Deployed is the part of a model's deployment that the gateway needs for routing.
type Deployed struct {
	Model    string
	Routes   []wire.Route
	Replicas map[int][]string // addresses (host:port) by version
	Trial    LatencyTrial
	// KeepsDefault means that the model is the default although it has no traffic.
	KeepsDefault bool
}

// Config holds the dependencies of a Gateway. Each coordinator has one Gateway. The functions may be called
// concurrently.
type Config struct {
	ID          string // ID of this coordinator
	State       *state.Store
	Deployments func() []Deployed // returns the current deployments in State; the first is the default model, unless another keeps that role
	Attempts    *attempts.Log
	// TrainingData looks up students' answers in the dataset that a version reads. If it is nil, a history has only
	// attempts.
	TrainingData *history.Store
	// WorkPerAnswer returns jobfile.ModelSpec.WorkPerAnswer for a version. If it is nil, versions are compared only by their latency.
	WorkPerAnswer func(ctx context.Context, model string, version int) (int64, error)
	// Serving reports whether this node is the leader. The context is cancelled when the node loses the leadership.
	Serving func() (context.Context, bool)
	// Contact reports whether this node knows a leader.
	Contact func() bool
	// CaughtUp reports whether State includes all commands that were committed before this node started.
	CaughtUp func() bool
	// LeaderURL returns the base URL of the leader's API if another node is the leader, or "" if the leader is unknown.
	LeaderURL func() string
	// Dial connects to replicas and to the leader.
	Dial   func(ctx context.Context, network, addr string) (net.Conn, error)
	Memory cachesize.Memory
	Logger *slog.Logger
}

// Timeouts and intervals of the gateway.
const (
	retryTime         = 2 * time.Second        // time limit for retrying a request on other replicas
	holdTime          = 8 * time.Second        // replaces retryTime for /invocations if no replica is reachable; long enough for a new replica to start
	hedgeDelay        = 250 * time.Millisecond // time after which an unanswered request is also sent to the next replica (hedging)
	studentHedgeDelay = time.Second            // replaces hedgeDelay for student requests; longer, because the next replica first needs the history
	downTime          = 100 * time.Millisecond // minimum time between two tries of a replica that could not be dialled
	replicaTimeout    = 10 * time.Second       // timeout for a single replica, unless the request is a batch
	penaltyTime       = time.Second            // how long a replica is tried last after a failure
	retryPause        = 25 * time.Millisecond  // pause between two rounds over the replicas
	tableDelay        = 5 * time.Millisecond   // minimum time between two background updates of the routing table
	contactInterval   = 250 * time.Millisecond // interval between checks for a leader
	degradedAfter     = 10 * time.Second       // time without a leader after which responses are marked as degraded
	idleTime          = 30 * time.Second       // time after which an idle connection is closed; an idle stream lasts up to twice as long
	reportInterval    = time.Second            // interval between reports to the leader
)

// Limits of the connections to replicas.
const (
	replicaConns = 1024     // maximum per worker, not counting streams; further requests wait for a free connection
	connBuffer   = 16 << 10 // bytes; most requests and responses fit, so each needs only one system call
)

// Gateway forwards requests to replicas and counts their outcomes. Its handlers (see Declare) may run at any time. Run
// keeps its view of the cluster up to date.
type Gateway struct {
	Config
	transport    *http.Transport
	streams      idleStreams
	maxResponse  int64 // maximum size of a replica's response in bytes
	table        atomic.Pointer[table]
	updating     sync.Mutex    // held while the table is replaced
	requestCount atomic.Uint64 // counts proxied requests; a hash of the count picks each request's version and breaks ties between replicas
	lastContact  atomic.Int64  // when a leader was last known, Unix nanoseconds
	meters       meters
	unrouted     meters // requests that found no replica; see countUnrouted
	reports      reports
	traffic      trafficHistory
	metrics      *metrics
	suspects     *suspects
	shadows      shadows
	served       *servedPredictions
	traced       *tracedCache
	turns        studentTurns
	excluder     excluder
	scheduled    scheduledModels
}

// New returns a Gateway with a routing table for the current deployments. The caller must start Run, and call Close
// when it is done.
func New(c Config) *Gateway {
	transport := &http.Transport{
		DialContext:         c.Dial,
		MaxConnsPerHost:     replicaConns,
		MaxIdleConnsPerHost: replicaConns,
		IdleConnTimeout:     idleTime,
		WriteBufferSize:     connBuffer,
		ReadBufferSize:      connBuffer,
		DisableCompression:  true,
	}
	g := &Gateway{
		Config:      c,
		transport:   transport,
		maxResponse: maxResponse,
		meters:      meters{byVersion: map[version]*meter{}},
		unrouted:    meters{byVersion: map[version]*meter{}},
		reports:     reports{byGateway: map[string]report{}},
		metrics:     newMetrics(),
		suspects:    newSuspects(),
		shadows:     shadows{queue: make(chan shadowRequest, shadowQueue), byModel: map[string]*comparison{}},
		served:      newServedPredictions(),
		traced:      newTracedCache(c.Memory),
		excluder:    newExcluder(c.Memory),
	}
	g.lastContact.Store(time.Now().UnixNano())
	g.updateTable()
	return g
}

// Close closes idle connections to replicas.
func (g *Gateway) Close() {
	g.streams.close()
	g.transport.CloseIdleConnections()
}

// Run runs the gateway's background tasks until ctx ends. They update the routing table, check for a leader, report
// live statistics, record the traffic history, close idle streams, probe suspect replicas, and compare the quality and
// latency of versions.
func (g *Gateway) Run(ctx context.Context) {
	loops := []func(context.Context){
		g.followState,
		func(ctx context.Context) { g.repeat(ctx, contactInterval, g.checkContact) },
		func(ctx context.Context) { g.repeat(ctx, reportInterval, func() { g.sendReport(ctx) }) },
		func(ctx context.Context) { g.repeat(ctx, reportInterval, g.recordTraffic) },
		func(ctx context.Context) { g.repeat(ctx, idleTime, func() { g.streams.closeIdle(idleTime) }) },
		g.followSuspects,
		g.runShadows,
		g.runLatencySamples,
	}

	var running sync.WaitGroup
	for _, loop := range loops {
		running.Go(func() { panics.Restart(ctx, loop) })
	}
	running.Wait()
}

// repeat calls do at an interval until ctx ends.
func (g *Gateway) repeat(ctx context.Context, d time.Duration, do func()) {
	for range sleep.Ticks(ctx, d) {
		do()
	}
}

// followState updates the table whenever the state has changed, until ctx ends.
func (g *Gateway) followState(ctx context.Context) {
	for {
		current := g.currentTable() // rebuilds the table if it is outdated
		if !waitForSignal(ctx, current.stateChanged) {
			return
		}
		if !sleep.For(ctx, tableDelay) {
			return
		}
	}
}

// currentTable returns a routing table that reflects every write that this node has applied. It rebuilds an outdated
// table itself instead of waiting for followState, so that no request reaches a version after its rollback.
func (g *Gateway) currentTable() *table {
	if t := g.table.Load(); !t.isOutdated() {
		return t
	}
	g.updating.Lock()
	defer g.updating.Unlock()
	if g.table.Load().isOutdated() {
		g.updateTable()
	}
	return g.table.Load()
}

// updateTable rebuilds the routing table from the current deployments, and logs a change of the default model. The
// caller must hold g.updating.
func (g *Gateway) updateTable() {
	old := g.table.Load()
	changed := g.State.Changed() // subscribe before reading the state, so that no change is missed
	next := newTable(old, g.Deployments())
	next.stateChanged = changed
	g.table.Store(next)

	hadDefault := old != nil && old.defaultModel != ""
	if hadDefault && next.defaultModel != "" && old.defaultModel != next.defaultModel {
		g.Logger.Info("the default model has changed", "model", next.defaultModel, "before", old.defaultModel)
	}
}

// waitForSignal waits until c is closed. It returns false if ctx ended first.
func waitForSignal(ctx context.Context, c <-chan struct{}) bool {
	select {
	case <-ctx.Done():
		return false
	case <-c:
		return true
	}
}

// checkContact records the current time if a leader is known.
func (g *Gateway) checkContact() {
	if g.Contact() {
		g.lastContact.Store(time.Now().UnixNano())
	}
}

// sinceContact returns the time since a leader was last known.
func (g *Gateway) sinceContact() time.Duration {
	return time.Duration(max(time.Now().UnixNano()-g.lastContact.Load(), 0))
}

// degraded reports whether the table may be out of date, because no leader has been known for a
// while.
func (g *Gateway) degraded() bool { return g.sinceContact() > degradedAfter }

// apiError returns an API error with the given code.
func apiError(code wire.Code, format string, args ...any) error {
	return &wire.Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

var (
	// errNoReplica means that a model has no replica that is ready.
	errNoReplica = errors.New("no replica is ready")
	// errBroken means that the connection to a replica could not be established or was lost.
	errBroken = errors.New("a replica closed the connection or could not be reached")
	// errStarting means that this node has not caught up yet, so it cannot tell whether a model is deployed.
	errStarting = errors.New("this coordinator has just started and has not loaded the deployments yet")
)

// find returns a deployed model by name. An empty name means the default model.
func (g *Gateway) find(name string) (*model, error) {
	m, err := g.currentTable().find(name)
	if err == nil {
		return m, nil
	}
	if !g.CaughtUp() {
		return nil, errStarting
	}
	return g.currentTable().find(name) // the node may have caught up since the first lookup
}
