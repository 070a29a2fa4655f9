package gateway

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func (o *fakeCluster) get(path string) (int, string, http.Header) {
	o.t.Helper()
	req, err := http.NewRequestWithContext(o.t.Context(), http.MethodGet, o.server.URL+path, nil)
	if err != nil {
		o.t.Fatal(err)
	}
	r, err := http.DefaultClient.Do(req)
	if err != nil {
		o.t.Fatal(err)
	}
	defer r.Body.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(r.Body)
	if err != nil {
		o.t.Error(err)
	}
	return r.StatusCode, string(text), r.Header
}

func TestProxy_ForwardsRequestAndResponseUnchanged(t *testing.T) {
	o := newFakeCluster(t, "")
	f := newFake(t)
	if status, text, _ := o.get("/ping"); status != http.StatusNotFound || text != "\n" {
		t.Errorf("without a model: %d %q", status, text)
	}
	if status, text, _ := o.send("/invocations", `{}`); status != http.StatusNotFound || !strings.Contains(text, "no model is deployed") {
		t.Errorf("without a model: %d %q", status, text)
	}
	o.behind.Store(true)
	if status, text, _ := o.get("/health"); status != http.StatusServiceUnavailable || !strings.Contains(text, "has just started") {
		t.Errorf("/health of a node that has just started: %d %s", status, text)
	}
	if status, text, _ := o.send("/invocations", `{}`); status != http.StatusServiceUnavailable || !strings.Contains(text, "has just started") {
		t.Errorf("after a start: %d %q", status, text)
	}
	o.behind.Store(false)
	o.deploy(deployed(trafficRoutes(100), []*fake{f}))
	status, text, header := o.send("/invocations", `{"inputs":[[1]]}`)
	if status != http.StatusOK || text != `{"predictions":"{\"inputs\":[[1]]}","type":"application/json"}` ||
		header.Get("Content-Type") != "application/json" || header.Get(wire.HeaderModel) != "m" || header.Get(headerVersion) != "1" || header.Get(wire.HeaderDegraded) != "" {
		t.Errorf("%d %s %v", status, text, header)
	}
	f.status.Store(http.StatusUnsupportedMediaType)
	if status, _, _ := o.send("/invocations", ``); status != http.StatusUnsupportedMediaType {
		t.Errorf("a refusal became %d", status)
	}
	if status, text, _ := o.get("/health"); status != http.StatusOK || text != "\n" {
		t.Errorf("health: %d %q", status, text)
	}
	other := deployed(trafficRoutes(100), []*fake{newFake(t)})
	other.Model = "other"
	o.deploy(deployed(trafficRoutes(100), []*fake{f}), other)
	f.status.Store(0)
	for _, header := range [][]string{{wire.HeaderModel, "other"}, {}} {
		path := "/invocations"
		if len(header) == 0 {
			path += "?model=other"
		}
		if status, _, got := o.send(path, ``, header...); status != http.StatusOK || got.Get(wire.HeaderModel) != "other" {
			t.Errorf("model by %v: %d %v", header, status, got)
		}
	}
	if status, text, _ := o.send("/invocations?model=third", ``); status != http.StatusNotFound || !strings.Contains(text, `no model \"third\"`) {
		t.Errorf("%d %s", status, text)
	}
}

// A request that names no model goes to the default model, regardless of which other models are deployed.
func TestRouting_UsesDefaultModelIfNoneIsNamed(t *testing.T) {
	o := newFakeCluster(t, "")
	first, second := deployed(trafficRoutes(100), []*fake{newFake(t)}), deployed(trafficRoutes(100), []*fake{newFake(t)})
	first.Model, second.Model = "z", "a"
	check := func(when, want string) {
		t.Helper()
		if status, _, header := o.get("/health"); status != http.StatusOK || header.Get(wire.HeaderModel) != want {
			t.Errorf("%s, /health: %d %v", when, status, header)
		}
		if status, _, header := o.send("/invocations", `{}`); status != http.StatusOK || header.Get(wire.HeaderModel) != want {
			t.Errorf("%s, /invocations: %d %v", when, status, header)
		}
		if status, reply := o.attempt("ann", when, "s1", true); status != http.StatusOK || reply.Model == nil || reply.Model.Name != want {
			t.Errorf("%s, an attempt: %d %+v", when, status, reply)
		}
	}
	o.deploy(first)
	check("one", "z")
	o.deploy(first, second)
	check("two", "z")
	o.deploy(second)
	check("the first has ended", "a")
	o.deploy(Deployed{Model: "b"}, second)
	check("another has no replica yet", "a")
}

func TestRouting_LogsChangeOfDefaultModel(t *testing.T) {
	var text bytes.Buffer
	models := []Deployed{{Model: "z", Routes: trafficRoutes(100)}, {Model: "a", Routes: trafficRoutes(100)}}
	g := New(Config{State: state.New(), Deployments: func() []Deployed { return models }, Logger: slog.New(slog.NewTextHandler(&text, nil))})
	defer g.Close()
	g.updateTable()
	if text.Len() > 0 {
		t.Errorf("nothing has changed, but: %s", &text)
	}
	models = models[1:]
	g.updateTable()
	if !strings.Contains(text.String(), "model=a before=z") {
		t.Errorf("logged %q", &text)
	}
}

// load sends requests until stop is called. stop returns a description of each response whose status was not 200.
func (o *fakeCluster) load(clients int) (sent *atomic.Int64, stop func() []string) {
	var wait sync.WaitGroup
	var mu sync.Mutex
	var failed []string
	sent, done := &atomic.Int64{}, make(chan struct{})
	for c := range clients {
		wait.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-done:
					return
				default:
				}
				path, body := "/invocations", `{}`
				if c%2 == 0 { // use many students, because the replicas' random ports determine how students are routed
					path, body = fmt.Sprintf("/v1/students/s%d-%d/attempts", c, n%50), attemptText(fmt.Sprint(n), "s1", true)
				}
				if status, text, _ := o.send(path, body); status != http.StatusOK {
					mu.Lock()
					failed = append(failed, fmt.Sprintf("%s: %d %s", path, status, text))
					mu.Unlock()
				}
				sent.Add(1)
			}
		})
	}
	return sent, func() []string {
		close(done)
		wait.Wait()
		return failed
	}
}

// No request fails while replicas are killed and added, or while traffic moves to a new version and back.
func TestProxy_NoRequestFailsWhenReplicasDieOrTrafficMoves(t *testing.T) {
	o := newFakeCluster(t, "")
	a, b, c := newFake(t), newFake(t), newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{a, b}))
	sent, stop := o.load(6)
	more := func(asked ...*fake) { // waits until each given replica has received both kinds of request
		begun := sent.Load()
		poll.Until(t, "100 more requests, and some to each replica", func() bool {
			return sent.Load() >= begun+100 && !slices.ContainsFunc(asked, func(f *fake) bool { return f.calls.Load() == 0 || f.steps.Load() == 0 })
		})
	}
	more(a, b)
	a.kill() // the routing table still lists the replica
	more()
	o.deploy(deployed(trafficRoutes(100), []*fake{b}))
	more()
	o.deploy(deployed(trafficRoutes(0, 100), []*fake{b}, []*fake{c}))
	more(c)
	b.kill() // b's version has no traffic any more, so no request should notice
	more()
	d := newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{d}, []*fake{c}))
	more(d)
	c.status.Store(http.StatusServiceUnavailable)
	more()
	if failed := stop(); len(failed) > 0 {
		t.Errorf("%d of %d requests failed, the first: %s", len(failed), sent.Load(), failed[0])
	}
	for name, f := range map[string]*fake{"a": a, "b": b, "c": c, "d": d} {
		if f.calls.Load() == 0 || f.steps.Load() == 0 {
			t.Errorf("replica %s was never asked", name)
		}
	}
}

func TestProxy_FailsOverFromBusyReplica(t *testing.T) {
	o := newFakeCluster(t, "")
	busy, free := newFake(t), newFake(t)
	busy.status.Store(http.StatusServiceUnavailable)
	o.deploy(deployed(trafficRoutes(100), []*fake{busy, free}))
	for range 20 {
		if status, text, _ := o.send("/invocations", ``); status != http.StatusOK {
			t.Fatalf("%d %s", status, text)
		}
	}
	free.status.Store(http.StatusServiceUnavailable)
	if status, text, header := o.send("/invocations", ``); status != http.StatusServiceUnavailable || header.Get("Retry-After") == "" {
		t.Errorf("all busy: %d %s", status, text)
	}
}

func TestRouting_KeepsStudentOnOneReplica(t *testing.T) {
	o := newFakeCluster(t, "")
	replicas := []*fake{newFake(t), newFake(t), newFake(t)}
	o.deploy(deployed(trafficRoutes(100), replicas))
	const students = 60
	for n := range 3 {
		for s := range students {
			o.attempt(fmt.Sprint("s", s), fmt.Sprint(n), "s1", true)
		}
	}
	total := 0
	for k, f := range replicas {
		if total += len(f.seen); len(f.seen) == 0 || f.needs.Load() != 0 {
			t.Errorf("replica %d has %d students and asked %d times for a window", k, len(f.seen), f.needs.Load())
		}
	}
	if total != students {
		t.Errorf("%d students on replicas, want %d", total, students)
	}
}

// A version's fraction of the students matches its traffic percentage. When the percentage rises, no student returns to
// the older version.
func TestRouting_SplitsStudentsByTrafficPercentage(t *testing.T) {
	newTo := func(percent int) map[string]bool {
		m := &model{routes: trafficRoutes(100-percent, percent), pools: map[int][]*replica{1: {{version: 1, addr: "a"}}, 2: {{version: 2, addr: "b"}}}}
		found := map[string]bool{}
		byLoad := 0
		for k := range 4000 {
			student := fmt.Sprint("student", k)
			if m.byStudent(student)[0].version == 2 {
				found[student] = true
			}
			if m.byLoad(uint64(k))[0].version == 2 {
				byLoad++
			}
		}
		for what, n := range map[string]int{"students": len(found), "requests": byLoad} {
			if want := 40 * percent; n < want-150 || n > want+150 {
				t.Errorf("%d of 4000 %s at %d %%", n, what, percent)
			}
		}
		return found
	}
	before := map[string]bool{}
	for _, percent := range []int{0, 10, 50, 100} {
		moved := newTo(percent)
		for student := range before {
			if !moved[student] {
				t.Fatalf("%s went back at %d %%", student, percent)
			}
		}
		before = moved
	}
}

func TestRouting_PrefersLeastLoadedReplica(t *testing.T) {
	a, b, c := &replica{version: 1, addr: "a"}, &replica{version: 1, addr: "b"}, &replica{version: 1, addr: "c"}
	m := &model{routes: trafficRoutes(100), pools: map[int][]*replica{1: {a, b, c}}}
	a.outstanding.Store(3)
	b.outstanding.Store(1)
	c.penalize()
	for turn := range uint64(50) {
		if got := m.byLoad(turn); got[0] != b || got[1] != a || got[2] != c {
			t.Fatalf("order %s %s %s", got[0].addr, got[1].addr, got[2].addr)
		}
	}
}

func TestGateway_MarksResponsesDegradedWithoutLeader(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	o.quiet.Store(true)
	o.lastContact.Store(time.Now().Add(-degradedAfter - time.Second).UnixNano())
	status, text, header := o.get("/health")
	if status != http.StatusOK || text != "\n" || header.Get(wire.HeaderDegraded) != "true" {
		t.Errorf("%d %q %v", status, text, header)
	}
	if _, text, _ := o.get("/v1/gateway/status"); !strings.Contains(text, `"degraded":true`) {
		t.Error(text)
	}
	if status, _, header := o.send("/invocations", ``); status != http.StatusOK || header.Get(wire.HeaderDegraded) == "" {
		t.Errorf("%d %v", status, header)
	}
	o.quiet.Store(false)
	poll.Until(t, "no longer degraded", func() bool { _, _, header := o.get("/health"); return header.Get(wire.HeaderDegraded) == "" })
}

// A request that names no model keeps the model that it was first resolved to, even if another model is deployed during
// its retries.
func TestProxy_KeepsResolvedModelDuringRetries(t *testing.T) {
	o := newFakeCluster(t, "")
	other := deployed(trafficRoutes(100), []*fake{newFake(t)})
	other.Model = "other"
	var m Deployed
	busy := atomic.Bool{}
	busy.Store(true)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if busy.Swap(false) {
			o.deploy(m, other)
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	m = Deployed{Model: "m", Routes: trafficRoutes(100), Replicas: map[int][]string{1: {server.Listener.Addr().String()}}}
	o.deploy(m)
	if status, text, header := o.send("/invocations", `{}`); status != http.StatusOK || header.Get(wire.HeaderModel) != "m" {
		t.Errorf("%d %s %v", status, text, header)
	}
}

// When the only worker with replicas restarts, requests wait until a new replica is serving.
func TestProxy_WaitsForReplacementReplica(t *testing.T) {
	o := newFakeCluster(t, "")
	first, second := newFake(t), newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{first}))
	sent, stop := o.load(4)
	for _, replicas := range [][]*fake{{first}, nil, {second}} {
		before := sent.Load()
		if o.deploy(deployed(trafficRoutes(100), replicas)); replicas != nil {
			poll.Until(t, "requests are answered", func() bool { return sent.Load() > before+20 })
			continue
		}
		poll.Until(t, "requests wait", func() bool {
			before := sent.Load()
			<-time.After(10 * time.Millisecond)
			return sent.Load() == before
		})
	}
	if failed := stop(); len(failed) > 0 {
		t.Errorf("%d requests failed: %s", len(failed), failed[0])
	}
}

// The replacement may enter the routing table just after a waiting request has found no replica there.
func TestProxy_FindsReplicaThatArrivesDuringTheSearch(t *testing.T) {
	o := newFakeCluster(t, "")
	replacement := deployed(trafficRoutes(100), []*fake{newFake(t)})
	o.deploy(deployed(trafficRoutes(100), nil))
	request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/invocations", nil)
	forwarded := replicaRequest{method: http.MethodPost, uri: "/invocations", header: http.Header{}, timeout: time.Minute}
	search, err := o.newProxySearch(request, forwarded)
	if err != nil {
		t.Fatal(err)
	}
	candidates := search.candidates
	lookups := 0
	search.candidates = func() []*replica {
		found := candidates()
		lookups++
		if lookups == 2 { // the first round, which follows the choice of a first replica
			o.deploy(replacement)
		}
		return found
	}
	_, _, err = search.run(t.Context())
	if err != nil {
		t.Errorf("the search failed although a replica is ready: %v", err)
	}
}

// A coordinator that has just started may learn about a model before it learns about the model's replicas.
func TestProxy_WaitsForFirstReplicaAfterStartup(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), nil))
	status := make(chan int)
	go func() {
		got, _, _ := o.send("/invocations", `{}`)
		status <- got
	}()
	select {
	case got := <-status:
		t.Fatalf("a request is answered with %d while no replica is known yet", got)
	case <-time.After(100 * time.Millisecond):
	}
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	if got := <-status; got != http.StatusOK {
		t.Errorf("it is answered with %d once there is one", got)
	}
}
