package bench

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"cohort/bench/direct"
	"cohort/cli/node"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/dkt/infer"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/worker/serve"
)

// Asked says what a replica is asked in a measurement: of one uncached sequence a
// request.
type Asked struct {
	Shape   kernels.Shape
	Length  int           // answers of a sequence
	Clients int           // of the closed loop, each asks again as soon as it is answered
	Rate    float64       // of the open loop, requests a second
	Time    time.Duration // of a repetition
	Lanes   int
	Known   bool // students begin with their answers in the data that the gateway's model learned from
}

// Serving is a replica on loopback, its model beside it, and another replica
// behind the gateway of a cluster.
type Serving struct {
	asked   Asked
	server  *serve.Server
	replica *serve.Replica
	gateway served
	model   *infer.Model // nil for a model of another kind than DKT
	steps   atomic.Int64 // that the replica has been sent
	given   atomic.Int64 // attempts that the gateway has been sent
	taught  bool         // its students have their histories
	client  *direct.Client
	bodies  [][]byte
	codes   [][]int32
	choices [][]byte // bodies of requests for the next question
}

// mostConns bounds the connections to a server. Requests that come while all are in use wait for one: their time counts from
// when they were due.
const mostConns = 128

// bodiesMade is how many different requests there are; nothing keeps the answer to one.
const bodiesMade = 4096

// NewServing starts a replica of an untrained model: what it costs does not depend
// on the weights.
func NewServing(ctx context.Context, a Asked) (s *Serving, err error) {
	s = &Serving{asked: a, client: direct.New(direct.Config{Dial: new(net.Dialer).DialContext, Conns: max(mostConns, a.Clients), Timeout: time.Minute})}
	defer func() { //nolint:contextcheck // the end is bounded by itself
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	p := kernels.InitParams(a.Shape, 1)
	if a.Shape.Architecture == "" {
		if s.model, err = infer.New(p, a.Length+1, ""); err != nil {
			return s, err
		}
	}
	blobs := lake.NewMemory()
	stage, err := keepModel(ctx, blobs, p, a.Length+1)
	if err != nil {
		return s, err
	}
	l, err := node.Listen(ctx, "serve", "127.0.0.1:0", false)
	if err != nil {
		return s, err
	}
	s.server = serve.NewServer(l, l.Addr().String(), slog.New(slog.DiscardHandler))
	s.replica, err = serve.Start(ctx, serve.Config{Server: s.server, Blobs: blobs, Stage: stage, Threads: a.Lanes, Version: "bench", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return s, err
	}
	r := rand.New(rand.NewPCG(1, 9)) //nolint:gosec // no secret
	for range bodiesMade {
		codes := make([]int32, a.Length)
		for k := range codes {
			codes[k] = r.Int32N(int32(2 * a.Shape.Skills))
		}
		text, err := json.Marshal(map[string]any{"inputs": [][]int32{codes}})
		if err != nil {
			return s, err
		}
		s.codes, s.bodies = append(s.codes, codes), append(s.bodies, text)
	}
	if s.choices, err = encodeChoices(a.Shape.Skills); err != nil {
		return s, err
	}
	return s, s.gateway.start(ctx, a)
}

// keepModel stores a model as a deployment's stage names it, signed.
func keepModel(ctx context.Context, blobs lake.Blobs, p *kernels.Params, window int) (stage wire.Stage, err error) {
	m := wire.ModelManifest{FormatVersion: 1, Model: "bench", Engine: "kernels", Window: window, WeightsHash: kernels.HashWeights(p)}
	for k := range p.Shape.Skills {
		m.Skills = append(m.Skills, strconv.Itoa(k))
	}
	of := checkpoint.Model{Skills: m.Skills}
	for k := range p.Shape.Items {
		of.Items = append(of.Items, strconv.Itoa(k))
	}
	f, err := checkpoint.WeightsOf(p, of)
	if err != nil {
		return stage, err
	}
	if m.Weights, _, err = blobs.Put(ctx, f); err != nil {
		return stage, err
	}
	text, err := json.Marshal(m)
	if err != nil {
		return stage, err
	}
	hash, _, err := blobs.Put(ctx, bytes.NewReader(text))
	if err != nil {
		return stage, err
	}
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return stage, err
	}
	stage = wire.Stage{Name: "serve", Kind: stagekind.Serve, Run: jobfile.Service, Inputs: map[string]string{"manifest": hash, "weights": m.Weights}}
	stage.Settings, err = json.Marshal(wire.ServeSettings{Model: m.Model, Version: 1, Public: public, Signature: ed25519.Sign(private, wire.SignedText(hash))})
	return stage, err
}

// Close ends what was started.
func (s *Serving) Close() error {
	s.client.CloseIdle(0)
	err := s.gateway.close()
	if s.replica != nil {
		err = errors.Join(err, s.replica.Close())
	}
	if s.server != nil {
		err = errors.Join(err, s.server.Close())
	}
	return err
}

// Scenarios are the bare model, and requests to the replica. What asks runs in the
// same process, and takes its part of the machine.
func (s *Serving) Scenarios() []Scenario {
	name := func(what string) string {
		return fmt.Sprintf("Serve/%sH=%d/%s", s.asked.Shape.Architecture, s.asked.Shape.Hidden, what)
	}
	rated := func(what string) string { return name(fmt.Sprintf("%s/rate=%g-%d", what, s.asked.Rate, s.asked.Lanes)) }
	atRate := func(what string, ask func(ctx context.Context, k int) error) Scenario {
		return Scenario{Name: rated(what), Run: s.open(ask)}
	}
	inTurn := func(what string, ask func(ctx context.Context, k int) error) Scenario {
		return Scenario{Name: name(fmt.Sprintf("%s/clients=%d-%d", what, s.asked.Clients, s.asked.Lanes)), Run: s.closed(ask)}
	}
	var all []Scenario
	if s.model != nil {
		all = append(all,
			Scenario{Name: name("model/sequences=1"), Run: func(context.Context) ([]Metric, error) { return s.measureModel(1) }},
			Scenario{Name: name("model/sequences=12"), Run: func(context.Context) ([]Metric, error) { return s.measureModel(12) }})
	}
	return append(all,
		atRate("ping", s.ping), atRate("steps", s.step), s.withHistories(atRate("attempts", s.attempt)),
		s.withHistories(atRate("student", s.view)), s.withHistories(atRate("next", s.next)),
		s.withHistories(s.besideAttempts(rated("student+attempts"), s.view)), s.withHistories(s.besideAttempts(rated("next+attempts"), s.next)),
		inTurn("ping", s.ping), inTurn("steps", s.step), s.withHistories(inTurn("attempts", s.attempt)),
		s.withHistories(inTurn("student", s.view)), s.withHistories(inTurn("next", s.next)),
		inTurn("invocations", func(ctx context.Context, k int) error { return s.once(ctx, s.replica.Addr(), k) }),
		atRate("invocations", func(ctx context.Context, k int) error { return s.once(ctx, s.replica.Addr(), k) }),
		atRate("gateway", func(ctx context.Context, k int) error { return s.once(ctx, s.gateway.addr, k) }))
}

// measureModel is the model alone on one lane, so many sequences side by side.
func (s *Serving) measureModel(n int) ([]Metric, error) {
	lane, sequences := s.model.NewLane(), 0
	start := time.Now()
	for time.Since(start) < s.asked.Time/4 {
		runs := make([]*cpu.Run, n)
		for k := range runs {
			runs[k] = s.model.Whole(s.codes[(sequences+k)%len(s.codes)])
		}
		if err := lane.All(runs); err != nil {
			return nil, err
		}
		for _, r := range runs {
			infer.Probabilities(r.Logits)
		}
		sequences += n
	}
	took := time.Since(start)
	return []Metric{{"ns/op", float64(took.Nanoseconds()) / float64(sequences)}, {"sequences/s", float64(sequences) / took.Seconds()}}, nil
}

// once asks the kth request.
func (s *Serving) once(ctx context.Context, addr string, k int) error {
	return s.post(ctx, addr+"/invocations", s.bodies[k%len(s.bodies)])
}

// post sends a request to HOST:PORT/PATH and waits for its answer.
func (s *Serving) post(ctx context.Context, url string, body []byte) error {
	return s.do(ctx, http.MethodPost, url, body)
}

// ping asks the replica for nothing: what a request costs on this machine whatever it asks.
func (s *Serving) ping(ctx context.Context, _ int) error {
	return s.do(ctx, http.MethodGet, s.replica.Addr()+"/ping", nil)
}

// do is post for any method.
func (s *Serving) do(ctx context.Context, method, url string, body []byte) error {
	host, _, _ := strings.Cut(url, "/")
	return s.client.Do(ctx, direct.Request{Method: method, Host: host, Path: url[len(host):], Body: body}, func(resp *http.Response) error {
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("the server responded with %s", resp.Status)
		}
		_, err := io.Copy(io.Discard, resp.Body)
		return err
	})
}

// closed has clients that each ask again as soon as they are answered.
func (s *Serving) closed(ask func(ctx context.Context, k int) error) func(ctx context.Context) ([]Metric, error) {
	return func(ctx context.Context) ([]Metric, error) {
		t, used := Traffic{start: time.Now()}, processorTime()
		var asked atomic.Int64
		var wg sync.WaitGroup
		for range s.asked.Clients {
			wg.Go(func() {
				for err := error(nil); err == nil && time.Since(t.start) < s.asked.Time; {
					began := time.Now()
					err = ask(ctx, int(asked.Add(1)))
					t.note(time.Since(began), err)
				}
			})
		}
		wg.Wait()
		return metricsSince(used, t.Sum())
	}
}

// open asks at a steady rate.
func (s *Serving) open(ask func(ctx context.Context, k int) error) func(ctx context.Context) ([]Metric, error) {
	return func(ctx context.Context) ([]Metric, error) {
		defer s.client.CloseIdle(0) // those of all scenarios together are more files than some systems let a process open
		used := processorTime()
		return metricsSince(used, StartTraffic(ctx, s.asked.Rate, max(1, int(s.asked.Rate*s.asked.Time.Seconds())), ask).Wait())
	}
}

// metricsSince returns the metrics of requests that began when the process had used so much processor time. That of a request
// includes whoever asks: what else runs on the machine hardly changes it.
func metricsSince(used time.Duration, f Flow) ([]Metric, error) {
	found, err := f.metrics()
	return append(found, Metric{"cpu_us", float64((processorTime() - used).Microseconds()) / float64(f.Requests)}), err
}
