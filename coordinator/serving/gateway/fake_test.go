package gateway

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// fakeWindow is the context window of the fake model, in answers.
const fakeWindow = 4

// fakeCluster is a single-node cluster that uses a mutex in place of Raft.
type fakeCluster struct {
	*Gateway
	t       *testing.T
	server  *httptest.Server
	mu      sync.Mutex // guards the fields below
	last    uint64
	now     int64 // offset added to each command's time, in milliseconds
	refuse  error
	models  []Deployed
	changed atomic.Int64 // number of applied commands
	quiet   atomic.Bool  // if true, no leader is known
	behind  atomic.Bool  // if true, the node has just started and has not caught up
}

func newFakeCluster(t *testing.T, dir string) *fakeCluster {
	t.Helper()
	o := &fakeCluster{t: t, last: 10}
	o.open(state.New(), lake.NewMemory(), dir)
	env, err := state.Envelope(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel}, "test", "")
	if err != nil {
		t.Fatal(err)
	}
	if out := o.State.Apply(1, env); out.Code != wire.OK {
		t.Fatal(out)
	}
	return o
}

// open starts the gateway on a state, as a new leader would.
func (o *fakeCluster) open(s *state.Store, blobs lake.Blobs, dir string) {
	o.t.Helper()
	serving := func() (context.Context, bool) { return context.Background(), true }
	log, err := attempts.Open(attempts.Config{
		Dir: dir, State: s, Blobs: blobs, Propose: o.propose, Serving: serving, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		o.t.Fatal(err)
	}
	g := New(Config{
		ID: "c1", State: s, Attempts: log, Serving: serving, Logger: slog.New(slog.DiscardHandler),
		Deployments: func() []Deployed {
			o.mu.Lock()
			defer o.mu.Unlock()
			return o.models
		},
		Contact:   func() bool { return !o.quiet.Load() },
		CaughtUp:  func() bool { return !o.behind.Load() },
		LeaderURL: func() string { return "" },
		Dial:      (&net.Dialer{}).DialContext,
	})
	ctx, cancel := context.WithCancel(context.Background())
	var loops sync.WaitGroup
	loops.Go(func() { log.Run(ctx) })
	loops.Go(func() { g.Run(ctx) })
	mux := http.NewServeMux()
	for _, p := range g.Declare().Routes {
		mux.HandleFunc(p.Pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := p.Serve(w, r); err != nil {
				w.WriteHeader(service.APIError(err).Code.Status())
				_, _ = io.WriteString(w, err.Error())
			}
		})
	}
	server := httptest.NewServer(mux)
	o.Gateway, o.server = g, server
	o.t.Cleanup(func() {
		server.Close()
		cancel()
		loops.Wait()
		g.Close()
		if err := log.Close(); err != nil {
			o.t.Error(err)
		}
	})
}

func (o *fakeCluster) propose(_ context.Context, env wire.Envelope) (wire.Outcome, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.refuse != nil {
		return wire.Outcome{}, o.refuse
	}
	o.last++
	o.changed.Add(1)
	env.Time += o.now
	return o.State.Apply(o.last, env), nil
}

// deploy replaces the deployments and updates the routing table.
func (o *fakeCluster) deploy(models ...Deployed) {
	o.mu.Lock()
	o.models = models
	o.mu.Unlock()
	o.updating.Lock()
	defer o.updating.Unlock()
	o.updateTable()
}

// send posts a body, and returns the status, body and header of the response.
func (o *fakeCluster) send(path, body string, header ...string) (int, string, http.Header) {
	o.t.Helper()
	return o.sendAs(http.MethodPost, path, body, header...)
}

// sendAs is like send, but uses the given HTTP method.
func (o *fakeCluster) sendAs(method, path, body string, header ...string) (int, string, http.Header) {
	o.t.Helper()
	req, err := http.NewRequestWithContext(o.t.Context(), method, o.server.URL+path, strings.NewReader(body))
	if err != nil {
		o.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	for k := 0; k+1 < len(header); k += 2 {
		req.Header.Set(header[k], header[k+1])
	}
	r, err := http.DefaultClient.Do(req)
	if err != nil {
		o.t.Error(err)
		return 0, "", nil
	}
	defer r.Body.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(r.Body)
	if err != nil {
		o.t.Error(err)
	}
	return r.StatusCode, string(text), r.Header
}

func attemptText(id, skill string, right bool) string {
	return fmt.Sprintf(`{"id":%q,"skill":%q,"correct":%t}`, id, skill, right)
}

// attempt sends one attempt, and fails the test unless it is accepted.
func (o *fakeCluster) attempt(student, id, skill string, right bool) (int, wire.AttemptsReply) {
	o.t.Helper()
	status, text, _ := o.send("/v1/students/"+student+"/attempts", attemptText(id, skill, right))
	var r wire.AttemptsReply
	if err := json.Unmarshal([]byte(text), &r); err != nil || r.Accepted != 1 {
		o.t.Errorf("attempt %s: %d %s", id, status, text)
	}
	return status, r
}

// fake is a replica whose model predicts from the correct answers in its context window.
type fake struct {
	server *httptest.Server
	addr   string
	calls  atomic.Int64 // requests to /invocations
	steps  atomic.Int64
	needs  atomic.Int64
	status atomic.Int64 // status code for /invocations; 0 means 200

	mu      sync.Mutex // guards the fields below
	windows map[string][]wire.StepAttempt
	at      map[string]uint64
	seen    map[string]bool // students that the replica has seen
}

func newFake(t *testing.T) *fake {
	t.Helper()
	f := &fake{windows: map[string][]wire.StepAttempt{}, at: map[string]uint64{}, seen: map[string]bool{}}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/step", f.step)
	mux.HandleFunc("POST /invocations", func(w http.ResponseWriter, r *http.Request) {
		f.calls.Add(1)
		if s := f.status.Load(); s != 0 {
			w.WriteHeader(int(s))
			return
		}
		w.Header().Set("Content-Type", "application/json")
		text, _ := io.ReadAll(r.Body)
		_, _ = fmt.Fprintf(w, `{"predictions":%q,"type":%q}`, text, r.Header.Get("Content-Type"))
	})
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "\n") })
	f.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(scoring.HeaderQueueTime) != "" {
			w.Header().Set(scoring.HeaderQueueTime, "7000")
		}
		mux.ServeHTTP(w, r)
	}))
	f.addr = f.server.Listener.Addr().String()
	t.Cleanup(f.server.Close)
	return f
}

// kill closes the replica's listener and connections, as if its process had been killed.
func (f *fake) kill() {
	_ = f.server.Listener.Close()
	f.server.CloseClientConnections()
}

// forget drops the cached state of all students.
func (f *fake) forget() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.windows)
	clear(f.at)
}

func (f *fake) step(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.steps.Add(1)
	var q wire.StepRequest
	if json.NewDecoder(r.Body).Decode(&q) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	f.seen[q.Student] = true
	if q.Recall > 0 { // the fake caches no predictions
		w.WriteHeader(http.StatusConflict)
		_ = json.NewEncoder(w).Encode(wire.StepReply{Need: (q.From - q.Recall) / fakeWindow * fakeWindow})
		return
	}
	window := f.windows[q.Student]
	if at, ok := f.at[q.Student]; !ok || at != q.From {
		if window = nil; q.From%fakeWindow != 0 {
			f.needs.Add(1)
			w.WriteHeader(http.StatusConflict)
			_ = json.NewEncoder(w).Encode(wire.StepReply{Need: q.From / fakeWindow * fakeWindow})
			return
		}
	}
	reply := wire.StepReply{Uncorrected: q.Uncorrected}
	for k, a := range q.Attempts {
		if (q.From+uint64(k))%fakeWindow == 0 {
			window = nil
		}
		before := -1.0
		if len(window) > 0 {
			before = fakeP(window)[a.Skill]
		}
		reply.Before = append(reply.Before, before)
		window = append(slices.Clip(window), a)
		if a.Skill == "odd" {
			reply.Unknown++
		}
	}
	f.windows[q.Student], f.at[q.Student] = window, q.From+uint64(len(q.Attempts))
	reply.Position, reply.P, reply.Next, reply.NextP = f.at[q.Student], fakeP(window), "s2", fakeP(window)["s2"]
	for _, q := range q.Ask {
		p, ok := reply.P[q.Skill]
		if !ok {
			p = -1
		}
		reply.Asked = append(reply.Asked, p)
	}
	_ = json.NewEncoder(w).Encode(reply)
}

// fakeP returns the fake model's P(correct) for each skill after the answers in a window.
func fakeP(window []wire.StepAttempt) map[string]float64 {
	p := map[string]float64{}
	for _, skill := range []string{"s1", "s2"} {
		right, n := 1.0, 2.0
		for k, a := range window {
			if a.Skill == skill {
				n += float64(k + 1)
				if a.Correct {
					right += float64(k + 1)
				}
			}
		}
		p[skill] = right / n
	}
	return p
}

func trafficRoutes(percents ...int) []wire.Route {
	var all []wire.Route
	for k, p := range percents {
		all = append(all, wire.Route{Version: k + 1, Percent: p})
	}
	return all
}

func deployed(routes []wire.Route, replicas ...[]*fake) Deployed {
	d := Deployed{Model: "m", Routes: routes, Replicas: map[int][]string{}}
	for k, all := range replicas {
		for _, f := range all {
			d.Replicas[k+1] = append(d.Replicas[k+1], f.addr)
		}
	}
	return d
}
