// Package routes implements the handlers of the coordinator's HTTP API, which is described in
// coordinator/wire/api.go. A coordinator that is not the leader forwards most requests to the
// leader.
package routes

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"cohort/coordinator/api/admission"
	"cohort/coordinator/api/service"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/cluster/blobs"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/diskwatch"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/datasets"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/ops/debug"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// Consensus is the part of consensus.Node that the API needs. Handlers call it from many
// goroutines.
type Consensus interface {
	// Propose commits a command and returns its outcome. It blocks until the command is applied
	// here. Only the leader can commit; other members return consensus.ErrNotLeader.
	Propose(ctx context.Context, env wire.Envelope) (wire.Outcome, error)
	// Serving returns a context that ends when this node is no longer the leader, with
	// consensus.ErrNotLeader as its cause; false if this node is not the leader now.
	Serving() (context.Context, bool)
	// VerifyLeader confirms with a majority that this node leads now.
	VerifyLeader(ctx context.Context) error
	// LeaderTerm returns a context that ends when the leader that this node knows is replaced or
	// lost.
	LeaderTerm() context.Context
	// Leader returns the id and the Raft address of the leader, or "" if this node knows none.
	Leader() (id, addr string)
	// Voters returns the ids of the members that vote.
	Voters() ([]string, error)
	// CaughtUp reports whether the state has what was committed before this node started.
	CaughtUp() bool
}

// Leases has the leases of workers. They are kept in the leader's memory, so only requests on
// the leader use it.
type Leases interface {
	// Registered starts the lease of a worker that has just registered.
	Registered(node string)
	// Renew renews a worker's lease and returns which of its tasks it must stop.
	Renew(ctx context.Context, node string, r wire.RenewRequest) (wire.RenewReply, error)
	// Length returns how long a lease lasts after a renewal.
	Length() time.Duration
	// Machine returns how busy the machine of a worker is; nil: that is not known.
	Machine(node string) *wire.MachineUse
}

// RoundRequests keeps, for the leader, the requests of tasks that wait for their next round.
type RoundRequests interface{ Add(r wire.RoundRequest) }

// Logs stores the output of tasks.
type Logs interface {
	// Append adds lines to the log of a task's job.
	Append(ctx context.Context, task string, lines []string) error
	// Read returns lines of a job's log from a sequence number on. If there are none yet, it
	// blocks for up to wait.
	Read(ctx context.Context, job string, from uint64, wait time.Duration) (wire.LogsReply, error)
}

// Deps has what the API needs from the coordinator.
type Deps struct {
	ID, Version   string
	State         *state.Store
	Consensus     Consensus
	LeaderURL     func() string // base URL of the API of the leader, if that is another node; empty: unknown
	Transport     http.RoundTripper
	Blobs         lake.Blobs
	Copies        blobs.Own // this coordinator's own copies of blobs; nil: all coordinators share one store
	Members       Members
	Majority      func() *Majority   // counted while no leader is known; nil, or a nil result: not counted
	DiskFull      func() bool        // whether this coordinator can't write; nil: never
	Disk          *diskwatch.Monitor // nil: the disk never stalls or fails
	CheckIndex    func() error       // fails with the progress while the attempt index is being rebuilt; nil: never
	Stopping      func() bool        // whether this coordinator is shutting down; nil: never
	Logs          Logs
	Leases        Leases
	Progress      *Progress
	RoundRequests RoundRequests
	Live          LiveStats              // nil: there are no live statistics
	StreamURLs    func() string          // URLs of the event stream, which workers get when they register
	Alive         func(node string) bool // whether a worker is alive
	Parts         []Part                 // parts of the API that other packages serve
	Audit         *audit.Log             // records requests for students' data; nil: they are not recorded
	Logger        *slog.Logger
	Sign          ed25519.PrivateKey  // private key that signs models
	Key           wire.SigningKey     // record of the public key, which the leader adds to the state
	AdminToken    string              // token of admins, who may promote against gates; empty: nobody may
	StaticTokens  access.StaticTokens // of the configuration file
	Credentials   *pki.Credentials    // this coordinator's certificate; nil: it runs without TLS
	PlainAPI      bool                // connections without TLS need a token, too
	Login         *oidc.Verifier      // of people; nil: there are only tokens
	Origins       []string            // whose pages may use the routes for applications, see CheckOrigin
	Metrics       http.Handler        // handler of /metrics; nil: none
	Now           func() time.Time    // this machine's clock; nil: time.Now

	RecentLogs *debug.RecentLogs     // nil: none
	Settings   func() map[string]any // the configuration, without secrets; nil: none

	// Admission queues and sheds requests under overload. If it is nil, the API creates its own.
	Admission *admission.Controller

	// BlobProxy returns the base URL of a coordinator that must serve a request for a blob of a size, or an empty string if this
	// coordinator can. It may be nil.
	BlobProxy func(ctx context.Context, size int64) string

	// ConnectError returns why the leader cannot connect to an address of a worker, or nil. If it is nil, nothing is checked.
	ConnectError func(worker, addr string) error
}

type api struct {
	Deps
	mux      *http.ServeMux
	patterns []string // that handle was called with
	refusals refusals
	underWay underWay
	warnings jobWarnings
	counter  *datasets.Counter

	errorWriters map[string]func(http.ResponseWriter, *wire.Error) // of Parts, by pattern

	hasServed atomic.Bool // whether /serving has succeeded since the start
}

// maxWait bounds the wait of a blocking query.
const maxWait = time.Minute

// New returns the API's handler.
func New(d Deps) http.Handler {
	a := newAPI(d)
	return a.shareWithOrigins(a.mux)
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

func newAPI(d Deps) *api {
	a := &api{Deps: d.withDefaults(), mux: http.NewServeMux()}
	a.handle("GET /v1/status", a.getStatus)
	a.handle("GET /live", a.getLive)
	a.handle("GET /ready", a.getReady)
	a.handle("GET /serving", a.getServing)
	a.serveBlobs("/v1/blobs", a.Blobs, a.handleOnHealthyDisk)
	if a.Copies != nil {
		a.serveBlobs("/v1/copies", a.Copies, a.handle)
		a.handle("GET /v1/copies", a.listCopies)
		a.handle("GET /v1/copies-digests", a.digestCopies)
	}
	a.serveCoordinators()
	a.serveRelays()
	a.serveDebug()
	a.handleOnLeader("POST /v1/upgrade/finish", a.finishUpgrade)
	a.handle("POST /v1/columns", a.recognizeColumns)
	a.handleOnLeader("GET /v1/jobs", a.listJobs)
	a.handleOnLeader("POST /v1/jobs", a.submitJob)
	a.handleOnLeader("POST /v1/jobs/plan", a.planJob)
	a.handleOnLeader("GET /v1/jobs/{job}", a.getJob)
	a.handleOnLeader("GET /v1/jobs/{job}/logs", a.readLogs)
	a.handleOnLeader("POST /v1/jobs/{job}/stop", a.stopJob)
	a.handleOnLeader("POST /v1/jobs/{job}/retry", a.retryJob)
	a.handleOnLeader("POST /v1/jobs/{job}/marks", a.markJob)
	a.handleOnLeader("GET /v1/overview", a.getOverview)
	a.serveMetrics()
	a.serveSchedules()
	a.serveModels()
	a.serveDeployments()
	a.serveStudies()
	a.serveAlerts()
	a.serveNodes()
	a.serveTasks()
	a.serveDatasets()
	a.handleOnLeader("POST /v1/jobs/{job}/delete", a.deleteJob)
	a.handleOnLeader("GET /v1/features", a.listFeatureSets)
	a.handleOnLeader("GET /v1/features/diff", a.diffFeatureSets)
	a.handleOnLeader("GET /v1/features/{id}", a.getFeatureSet)
	a.handleOnLeader("GET /v1/features/{id}/students/{student}", a.getStudentFeatures)
	a.serveAccess()
	a.servePage()
	a.serveParts()
	if d.Metrics != nil {
		a.handle("GET /metrics", func(w http.ResponseWriter, r *http.Request) error {
			d.Metrics.ServeHTTP(w, r)
			return nil
		})
	}
	a.handle("GET /v1/openapi.json", serveOpenAPI)
	a.handle("/", a.refusePage)
	return a
}

// serveTasks serves the routes with which workers report on their tasks.
func (a *api) serveTasks() {
	a.handleOnLeader("POST /v1/tasks/result", a.reportResult)
	a.handleOnLeader("POST /v1/tasks/checkpoint", a.putCheckpoint)
	a.handleOnLeader("POST /v1/tasks/plan", a.putPlan)
	a.handleOnLeader("POST /v1/tasks/progress", a.reportProgress)
	a.handleOnLeader("POST /v1/tasks/muster", a.requestRound)
}

// handler writes the response, or returns an error, which is then written.
type handler func(w http.ResponseWriter, r *http.Request) error

// handle serves a pattern on this node, whether it is the leader or not, to those whom routes allows
// to use it.
func (a *api) handle(pattern string, h handler) { a.guard(pattern, a.recordRequests(pattern, h)) }

// recordRequests returns a handler that records the requests for students' data that h answers.
func (a *api) recordRequests(pattern string, h handler) handler {
	write := routes[pattern].traits&writesStudents != 0
	if a.Audit == nil || !write && routes[pattern].traits&readsStudents == 0 {
		return h
	}
	next := a.Audit.Record(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := h(w, r); err != nil {
			a.writeError(w, r, err)
		}
	}), write)
	return func(w http.ResponseWriter, r *http.Request) error {
		if access.Of(r.Context()).IsNode() {
			return h(w, r)
		}
		next.ServeHTTP(w, r)
		return nil
	}
}

// guard serves a pattern to those whom routes allows to use it, within the limits of a request.
func (a *api) guard(pattern string, h handler) {
	a.patterns = append(a.patterns, pattern)
	classOf := classifier(pattern)
	a.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		r, err := a.admit(pattern, r)
		if err == nil {
			err = checkOrigin(pattern, r)
		}
		if err == nil {
			err = limitBody(pattern, w, r)
		}
		if err == nil {
			err = a.serve(classOf(r), h, w, r)
		}
		if err != nil {
			a.writeError(w, r, err)
		}
	})
}

// serve calls a handler unless the caller has too many requests in progress or the coordinator is overloaded.
func (a *api) serve(class admission.Class, h handler, w http.ResponseWriter, r *http.Request) error {
	done, err := a.underWay.begin(access.Of(r.Context()))
	if err != nil {
		w.Header().Set("Retry-After", retryAfter)
		return err
	}
	defer done()
	return a.serveAdmitted(class, h, w, r)
}

// handleOnLeader serves a pattern on the leader; other nodes forward the request. The request's
// context ends when the node is no longer the leader. Before a read a majority has to confirm that it
// leads: one that was paused still takes itself for the leader for a moment, and its state is old.
func (a *api) handleOnLeader(pattern string, h handler) {
	a.guard(pattern, a.onLeader(a.recordRequests(pattern, h), a.forward))
}

// onLeader returns a handler that calls h on the leader, and forward on other nodes.
func (a *api) onLeader(h, forward handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error { //nolint:contextcheck // the end of the leadership also ends it
		leaderCtx, ok := a.Consensus.Serving()
		if !ok {
			return forward(w, r)
		}
		ctx, cancel := context.WithCancelCause(r.Context())
		defer cancel(nil)
		defer context.AfterFunc(leaderCtx, func() { cancel(context.Cause(leaderCtx)) })() //nolint:contextcheck // as above
		if r.Method == http.MethodGet || r.Method == http.MethodHead || routes[r.Pattern].traits&readOnly != 0 {
			if err := a.Consensus.VerifyLeader(ctx); err != nil {
				return err
			}
			// In a later term, the state may still lack what another leader has committed in between.
			if now, _ := a.Consensus.Serving(); now != leaderCtx {
				return consensus.ErrNotLeader
			}
		}
		return h(w, r.WithContext(ctx))
	}
}

// writeError writes the answer to an error. Internal errors are logged with the route's pattern,
// not its path, which may contain a student's name.
func (a *api) writeError(w http.ResponseWriter, r *http.Request, err error) {
	reply := service.Fault(err)
	if reply.Code == wire.CodeInternal {
		a.Logger.Warn("request failed", "method", r.Method, "page", r.Pattern, "error", err)
	}
	if reply.Code == wire.CodeUnauthenticated {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	if write := a.errorWriters[r.Pattern]; write != nil {
		write(w, reply)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if r.Method == http.MethodHead {
		w.Header().Set(wire.HeaderError, strings.Join(strings.Fields(reply.Message), " "))
	}
	w.WriteHeader(reply.Code.Status())
	if r.Method != http.MethodHead {
		_ = json.NewEncoder(w).Encode(reply) // it fails only if the client has gone
	}
}

// writeAnswer writes a value as JSON, with the state's index in a header; 0 if it does not
// depend on the state.
func writeAnswer(w http.ResponseWriter, index uint64, out any) error {
	setAnswerHeaders(w, index)
	return json.NewEncoder(w).Encode(out)
}

// propose commits a command with the actor and the request id of the HTTP request. A refused
// command is returned as an error.
func (a *api) propose(r *http.Request, n wire.Number, command any) (wire.Outcome, error) {
	env, err := state.Envelope(n, command, access.Of(r.Context()).Name, r.Header.Get(wire.HeaderRequest))
	if err != nil {
		return wire.Outcome{}, err
	}
	env.Time = a.Now().UnixMilli()
	out, err := a.Consensus.Propose(r.Context(), env)
	if err != nil {
		return out, err
	}
	return out, service.Refusal(out)
}

// query has the parameters of a blocking query.
type query struct {
	index uint64        // answer as soon as the state has a higher index
	wait  time.Duration // answer after this time at the latest
}

func parseQuery(r *http.Request) (q query, err error) {
	if s := r.URL.Query().Get("index"); s != "" {
		if q.index, err = strconv.ParseUint(s, 10, 64); err != nil {
			return q, &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("index %q is not a number", s)}
		}
	}
	if s := r.URL.Query().Get("wait"); s != "" {
		if q.wait, err = time.ParseDuration(s); err != nil || q.wait < 0 {
			return q, &wire.Error{Code: wire.CodeInvalid, Message: fmt.Sprintf("wait %q is not a duration such as 30s", s)}
		}
	}
	q.wait = min(q.wait, maxWait)
	return q, nil
}

// readState answers a read of the state, which f computes from a view. It answers at once if a
// command was applied since the query's index, and otherwise when something changes that f has
// read, or when the wait is over. If this node is no longer the leader by then, it returns an
// error, since its state may be old.
func (a *api) readState(w http.ResponseWriter, r *http.Request, f func(v *state.View, on *state.Watch) (any, error)) error {
	q, err := parseQuery(r)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), q.wait)
	defer cancel()
	for {
		v, on := a.State.Read(), &state.Watch{}
		out, err := f(v, on)
		if err != nil {
			return err
		}
		if v.Index() > q.index || on.Wait(ctx) != nil {
			if lost := context.Cause(r.Context()); lost != nil {
				return lost
			}
			if !seesStudents(r) {
				if out, err = hideStudents(v, out); err != nil {
					return err
				}
			}
			return writePacked(w, r, v.Index(), out)
		}
	}
}

// countParameter returns a number from the URL's query, or n if it is absent.
func countParameter(r *http.Request, name string, n int) (int, error) {
	s := r.URL.Query().Get(name)
	if s == "" {
		return n, nil
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 {
		return 0, invalidRequest("%s %q is not a non-negative integer", name, s)
	}
	return n, nil
}

// listLimit returns the parameter limit of a list of jobs or studies, where 0 means the maximum.
func listLimit(r *http.Request, defaultLimit int) (int, error) {
	if r.URL.Query().Get("limit") == "0" {
		return wire.MaxListLimit, nil
	}
	return service.PageLimit(r, defaultLimit, wire.MaxListLimit)
}

func notFound(what, id string) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("no %s %q", what, id)}
}

func versionNotFound(model, version string) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("model %s has no version %q", model, version)}
}
