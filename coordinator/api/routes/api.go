// Package routes is the coordinator's HTTP API: the router, and the routes that belong to no service. Each file declares
// the routes of one resource beside their handlers.
package routes

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/cluster/blobs"
	"cohort/coordinator/cluster/diskwatch"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/datasets"
	"cohort/coordinator/membership"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/ops/debug"
	"cohort/coordinator/service/admission"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// Consensus is the part of consensus.Node that the API needs. Handlers call it concurrently.
type Consensus interface {
	// Propose commits a command and returns its outcome. It blocks until this node has applied the command. Only the
	// leader can commit; other members return consensus.ErrNotLeader.
	Propose(ctx context.Context, env wire.Envelope) (wire.Outcome, error)
	// Serving returns a context that is canceled with the cause consensus.ErrNotLeader when this node loses leadership.
	// It returns false if this node is not the leader.
	Serving() (context.Context, bool)
	// VerifyLeader confirms with a majority that this node is still the leader.
	VerifyLeader(ctx context.Context) error
	// LeaderTerm returns a context that is canceled when this node's known leader changes or is lost.
	LeaderTerm() context.Context
	// Leader returns the id and the Raft address of the leader, or "" if this node knows none.
	Leader() (id, addr string)
	// Voters returns the IDs of the voting members.
	Voters() ([]string, error)
	// CaughtUp reports whether the state includes everything that was committed before this node started.
	CaughtUp() bool
}

// Leases tracks the workers' leases. Leases are kept in the leader's memory, so only the leader's handlers use them.
type Leases interface {
	// Registered starts the lease of a worker that has just registered.
	Registered(node string)
	// Renew renews a worker's lease and returns the tasks that the worker must stop.
	Renew(ctx context.Context, node string, r wire.RenewRequest) (wire.RenewReply, error)
	// Length returns how long a lease lasts after a renewal.
	Length() time.Duration
	// Machine returns the resource usage of a worker's machine, or nil if it is unknown.
	Machine(node string) *wire.MachineUse
}

// RoundRequests collects, on the leader, the requests of tasks that are waiting for their next training round, the
// paces of the current rounds, and the members' checks of their links.
type RoundRequests interface {
	Add(r wire.RoundRequest)
	AddPace(k *wire.Task, p wire.Pace)
	SetLinks(k *wire.Task, l wire.Links)
}

// Logs stores the output of tasks.
type Logs interface {
	// Append adds lines to the log of a task's job.
	Append(ctx context.Context, task string, lines []string) error
	// Read returns the lines of a job's log, starting at the sequence number from. If there are none yet, it blocks for
	// up to wait.
	Read(ctx context.Context, job string, from uint64, wait time.Duration) (wire.LogsReply, error)
}

// Deps holds the API's dependencies, which the coordinator provides.
type Deps struct {
	ID, Version   string
	State         *state.Store
	Consensus     Consensus
	LeaderURL     func() string // base URL of the leader's API if another node is the leader; empty if unknown
	Transport     http.RoundTripper
	Blobs         lake.Blobs
	Copies        blobs.Own // this coordinator's local blob store; nil if all coordinators share one store
	Members       Members
	Majority      func() *membership.Majority // counts the live voters while no leader is known; the function and its result may be nil
	DiskFull      func() bool                 // reports whether this coordinator's disk is full; may be nil
	Disk          *diskwatch.Monitor          // detects a stalled or failed disk; may be nil
	CheckIndex    func() error                // returns an error that states the progress while the attempt index is being rebuilt; may be nil
	Stopping      func() bool                 // reports whether this coordinator is shutting down; may be nil
	Logs          Logs
	Leases        Leases
	Progress      *Progress
	RoundRequests RoundRequests
	Live          LiveStats              // nil if there are no live statistics
	SlowReplicas  func() map[string]bool // returns the addresses of the slow replicas; may be nil
	StreamURLs    func() string          // returns the event stream's URLs, which are sent to workers when they register
	Alive         func(node string) bool // whether a worker is alive
	Routes        []route.Route          // routes that the services declare
	Audit         *audit.Log             // records requests for student data; nil disables recording
	Logger        *slog.Logger
	Sign          ed25519.PrivateKey  // private key that signs models
	Key           wire.SigningKey     // public key of Sign; the leader adds it to the replicated state
	AdminToken    string              // admin_token, which authorizes overriding gates; may be empty
	StaticTokens  access.StaticTokens // tokens from the configuration file
	Credentials   *pki.Credentials    // this coordinator's certificate; nil without TLS
	PlainAPI      bool                // if true, callers need a token even on connections without TLS
	Login         *oidc.Verifier      // verifies single sign-on logins; nil if only tokens are used
	Origins       []string            // CORS origins that may use the application routes; see CheckOrigin
	Metrics       http.Handler        // handler of /metrics; may be nil
	Now           func() time.Time    // this machine's clock; nil selects time.Now

	RecentLogs *debug.RecentLogs     // may be nil
	Settings   func() map[string]any // returns the configuration without secrets; may be nil

	// Admission queues and sheds requests under overload. If it is nil, the API creates its own.
	Admission *admission.Controller

	// BlobProxy returns the base URL of another coordinator that must serve a request for a blob of the given size, or
	// "" if this coordinator can serve it. BlobProxy may be nil.
	BlobProxy func(ctx context.Context, size int64) string

	// ConnectError returns the reason why the leader cannot connect to a worker's address, or nil if it can. If
	// ConnectError itself is nil, addresses are not checked.
	ConnectError func(worker, addr string) error
}

type api struct {
	Deps
	mux      *http.ServeMux
	routes   map[string]route.Route // by pattern
	refusals refusals
	underWay underWay
	warnings jobWarnings
	counter  *datasets.Counter

	hasServed atomic.Bool // whether /serving has succeeded since the start
}

func (d Deps) withDefaults() Deps {
	if d.Now == nil {
		d.Now = time.Now
	}
	if d.Disk == nil {
		d.Disk = diskwatch.New(time.Hour)
	}
	if d.Admission == nil {
		d.Admission = admission.New()
	}
	return d
}

func notFound(what, id string) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("no %s %q", what, id)}
}

func versionNotFound(model, version string) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("model %s has no version %q", model, version)}
}

// API is the handler of a coordinator's HTTP API.
type API struct {
	http.Handler
	Routes []route.Route // all routes, sorted by pattern
}

// New returns the API.
func New(d Deps) API {
	a := newAPI(d)
	all := slices.SortedFunc(maps.Values(a.routes), func(x, y route.Route) int { return strings.Compare(x.Pattern, y.Pattern) })
	return API{Handler: a.shareWithOrigins(a.mux), Routes: all}
}

func newAPI(d Deps) *api {
	a := &api{Deps: d.withDefaults(), mux: http.NewServeMux(), routes: map[string]route.Route{}, counter: datasets.NewCounter(d.Blobs)}
	for _, rt := range slices.Concat(
		d.Routes, a.accessRoutes(), a.alertRoutes(), a.blobRoutes(), a.coordinatorRoutes(), a.datasetRoutes(), a.debugRoutes(),
		a.deploymentRoutes(), a.erasureRoutes(), a.featureRoutes(), a.jobRoutes(), a.loginRoutes(), a.modelRoutes(),
		a.nodeRoutes(), a.pageRoutes(), a.probeRoutes(), a.scheduleRoutes(), a.studyRoutes(), a.taskRoutes(),
	) {
		a.register(rt)
		if rt.Has(route.Relayed) {
			a.register(a.relayOf(rt))
		}
	}
	return a
}
