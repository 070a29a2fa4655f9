package gateway

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/worker/serve"
)

// testWindow is the context window of the real models, in answers. With this window, a rekt model resets its memory
// after 960 answers.
const testWindow = 60

// knownSkills is the number of skills of the models. Their names are the numbers from 0.
const knownSkills = 20

// realShapes returns the shape of a model of each kind, with 20 skills.
func realShapes() map[string]kernels.Shape {
	clocks := rekt.NewShape(knownSkills, 10, 32)
	clocks.Clocks = rekt.TwoClocks
	return map[string]kernels.Shape{
		"dkt": {Skills: knownSkills, Embed: 3, Hidden: 8, Layers: 1}, "carrying dkt": carryingShape(), "rekt": clocks,
	}
}

// carryingShape returns the shape for which storeModel stores a dkt model that carries its state.
func carryingShape() kernels.Shape {
	return kernels.Shape{Skills: knownSkills, Embed: 4, Hidden: 8, Layers: 1}
}

// must returns v, and panics if err is not nil.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// storeModel stores a model with random weights, and returns the stage that serves it.
func storeModel(t *testing.T, blobs lake.Blobs, s kernels.Shape) wire.Stage {
	t.Helper()
	p, draw := kernels.InitParams(s, 1), rand.New(rand.NewPCG(1, 2))
	for k := range p.Data {
		p.Data[k] += 0.3 * (draw.Float32() - 0.5)
	}
	about := checkpoint.Model{CarriesStates: s == carryingShape()}
	for k := range s.Skills {
		about.Skills = append(about.Skills, fmt.Sprint(k))
	}
	for k := range s.Items {
		about.Items = append(about.Items, fmt.Sprint("q", k))
	}
	if s.Items > 0 {
		about.Questions = []checkpoint.Question{{Item: "q2", Excess: 7 * kernels.FixedOne, Variance: 3 * kernels.FixedOne}}
		about.Mastered = &wire.MasteryPromise{Right: 0.85, From: []float64{0, 0.5}}
	}
	m := wire.ModelManifest{FormatVersion: 1, Model: "m", Engine: "kernels", Window: testWindow, WeightsHash: kernels.HashWeights(p), Skills: about.Skills}
	m.Weights = must(lake.Write(t.Context(), blobs, must(io.ReadAll(must(checkpoint.WeightsOf(p, about))))))
	manifest := must(lake.Write(t.Context(), blobs, must(json.Marshal(m))))
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	settings := wire.ServeSettings{Model: "m", Version: 1, Public: []byte(key[ed25519.SeedSize:]), Signature: ed25519.Sign(key, wire.SignedText(manifest))}
	return wire.Stage{Name: "serve", Inputs: map[string]string{"manifest": manifest, "weights": m.Weights}, Settings: must(json.Marshal(settings))}
}

// replicaKind selects how a realReplica behaves.
type replicaKind int

const (
	current replicaKind = iota
	// forgetful simulates a replica without a cache, which computes every response from the answers that it is sent. It
	// also ignores the fields that only shorten a response.
	forgetful
)

// realReplica is a replica from package serve behind a proxy that counts requests and answers.
type realReplica struct {
	addr    string
	replica *serve.Replica
	kind    replicaKind

	mu      sync.Mutex // guards the fields below
	steps   int        // number of requests
	answers int        // number of answers in those requests
	bytes   int        // size of the last response
	before  func()     // called once, before the next request is forwarded
}

func newRealReplica(t *testing.T, s kernels.Shape, kind replicaKind) *realReplica {
	t.Helper()
	blobs, quiet := lake.NewMemory(), slog.New(slog.DiscardHandler)
	l := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	server := serve.NewServer(l, l.Addr().String(), quiet)
	r := &realReplica{kind: kind}
	r.replica = must(serve.Start(t.Context(), serve.Config{Server: server, Blobs: blobs, Stage: storeModel(t, blobs, s), Logger: quiet}))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) { r.passOn(server, w, req) }))
	r.addr = proxy.Listener.Addr().String()
	t.Cleanup(func() {
		proxy.Close()
		if a, b := r.replica.Close(), server.Close(); a != nil || b != nil {
			t.Error(a, b)
		}
	})
	return r
}

func (r *realReplica) passOn(to http.Handler, w http.ResponseWriter, req *http.Request) {
	var q wire.StepRequest
	if req.URL.Path == "/invocations" || json.NewDecoder(req.Body).Decode(&q) != nil {
		to.ServeHTTP(w, req)
		return
	}
	r.mu.Lock()
	before := r.before
	r.steps, r.answers, r.before = r.steps+1, r.answers+len(q.Attempts), nil
	r.mu.Unlock()
	if before != nil {
		before()
	}
	if r.kind == forgetful {
		q.Masteries = nil
		q.OmitP = false
		q.OmitNext = false
		q.Skip = 0
		q.Student = fmt.Sprint(rand.Uint64())
	}
	req.Body = io.NopCloser(bytes.NewReader(must(json.Marshal(q))))
	reply := httptest.NewRecorder()
	to.ServeHTTP(reply, req)
	text := reply.Body.String()
	r.mu.Lock()
	r.bytes = len(text)
	r.mu.Unlock()
	w.WriteHeader(reply.Code)
	_, _ = io.WriteString(w, text)
}

// takeCounts returns the number of requests and answers that the replica has received since the previous call.
func (r *realReplica) takeCounts() (counts [2]int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	counts, r.steps, r.answers = [2]int{r.steps, r.answers}, 0, 0
	return counts
}

// use deploys r as the cluster's only replica.
func (o *fakeCluster) use(r *realReplica) {
	o.deploy(Deployed{Model: "m", Routes: trafficRoutes(100), Replicas: map[int][]string{1: {r.addr}}})
}
