package mlflow_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/mlflow"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// cluster is a test fixture: a replicated state with one worker, and the leader's MLflow service.
type cluster struct {
	t       testing.TB
	core    service.Core
	service *mlflow.Service
	mux     *http.ServeMux
	clock   atomic.Int64 // Unix milliseconds; advances by 1 on every read
	deposed error        // returned by VerifyLeader
	resign  func()
}

func newCluster(t testing.TB) *cluster {
	t.Helper()
	c, applying := &cluster{t: t, resign: func() {}}, sync.Mutex{}
	c.core = service.Core{
		State: state.New(), Blobs: lake.NewMemory(), Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return time.UnixMilli(c.clock.Add(1)) },
		Propose: func(_ context.Context, env wire.Envelope) (wire.Outcome, error) {
			applying.Lock()
			defer applying.Unlock()
			return c.core.State.Apply(c.core.State.Read().Index()+1, env), nil
		},
	}
	c.apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	c.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w", Session: "s", Resources: wire.Resources{Cores: 9}}})
	c.restart()
	t.Cleanup(func() { c.resign() })
	return c
}

// restart replaces the service with a new instance that has no in-memory state, as after an election.
func (c *cluster) restart() {
	c.resign()
	c.service, c.mux = mlflow.New(mlflow.Config{Core: c.core, VerifyLeader: func(context.Context) error { return c.deposed }}), http.NewServeMux()
	declared := c.service.Declare()
	for _, route := range declared.Routes {
		c.mux.HandleFunc(route.Pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := route.Serve(w, r); err != nil {
				route.WriteError(w, service.APIError(err))
			}
		})
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	var leading sync.WaitGroup
	for _, lead := range declared.Lead {
		leading.Go(func() { lead(ctx) })
	}
	c.resign = func() {
		cancel()
		leading.Wait()
	}
}

func (c *cluster) apply(n wire.Number, body any) {
	c.t.Helper()
	if _, err := c.core.Commit(c.t.Context(), n, body); err != nil {
		c.t.Fatal(err)
	}
}

// send makes a request as an operator. line is a method and a path. A relative path is resolved against
// /api/2.0/mlflow/.
func (c *cluster) send(line, body string, header ...string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(line, " ")
	if !strings.HasPrefix(path, "/") {
		path = "/api/2.0/mlflow/" + path
	}
	ctx := access.With(c.t.Context(), access.Identity{Name: "ann", Role: wire.AccessOperator})
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, method, path, strings.NewReader(body))
	for k := 0; k < len(header); k += 2 {
		r.Header.Set(header[k], header[k+1])
	}
	c.mux.ServeHTTP(w, r)
	return w
}

// expect sends a request, checks the response and returns its body. want is the status, optionally followed by a space
// and a substring of the body.
func (c *cluster) expect(line, body, want string, header ...string) string {
	c.t.Helper()
	w := c.send(line, body, header...)
	if status, part, _ := strings.Cut(want, " "); fmt.Sprint(w.Code) != status || !strings.Contains(w.Body.String(), part) {
		c.t.Errorf("%.200s %.300s: %d %.900s, want %s", line, body, w.Code, w.Body, want)
	}
	return w.Body.String()
}

// expectAll calls expect for each {line, body, want}. names are old/new pairs that are substituted as by
// strings.NewReplacer.
func (c *cluster) expectAll(calls [][3]string, names ...string) {
	c.t.Helper()
	fill := strings.NewReplacer(names...).Replace
	for _, k := range calls {
		c.expect(fill(k[0]), fill(k[1]), fill(k[2]))
	}
}

var idInAnswer = regexp.MustCompile(`"(?:run|model)_id":"([^"]+)"`)

// create creates a run or a logged model and returns its ID.
func (c *cluster) create(path, body string) string {
	c.t.Helper()
	id := idInAnswer.FindStringSubmatch(c.expect("POST "+path, body, "200"))
	if id == nil {
		c.t.FailNow()
	}
	return id[1]
}

// expectForEver runs expectAll three times: on the current leader, after a restart that replays the journal's entries,
// and after a restart that loads the journal's segments.
func (c *cluster) expectForEver(calls [][3]string, names ...string) {
	c.t.Helper()
	c.expectAll(calls, names...)
	c.restart()
	c.expectAll(calls, names...)
	if err := c.service.PurgeDeleted(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
	if j := c.core.State.Read().Journal("mlflow"); j.Sealed != j.Last {
		c.t.Errorf("the tail is not sealed: %+v", j)
	}
	c.restart()
	c.expectAll(calls, names...)
}
