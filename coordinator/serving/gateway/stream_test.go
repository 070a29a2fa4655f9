package gateway

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

// useDirectly is like use, but bypasses the proxy, so that the replica can offer streams.
func (o *fakeCluster) useDirectly(r *realReplica) *replica {
	o.deploy(Deployed{Model: "m", Routes: trafficRoutes(100), Replicas: map[int][]string{1: {r.replica.Addr()}}})
	return o.table.Load().models["m"].pools[1][0]
}

func TestDeliverStep_StreamResponsesMatchHTTP(t *testing.T) {
	for name, shape := range realShapes() {
		t.Run(name, func(t *testing.T) {
			l, direct, reference := newLearner(t), newRealReplica(t, shape, current), newRealReplica(t, shape, forgetful)
			for _, n := range []int{1, 3, 70, 1} {
				body := l.drawAttempts(n, 0)
				ask := func() []string {
					return []string{l.want200(http.MethodPost, "/attempts", body), l.view(""), l.view("&fields=next&skill=3"), l.next(`"4"`)}
				}
				r := l.useDirectly(direct)
				got := ask()
				if l.streams.take(r) == nil || l.streams.take(r) != nil {
					t.Error("want exactly one stream, which all steps but the first have used")
				}
				l.use(reference)
				if diff := cmp.Diff(ask(), got); diff != "" {
					t.Fatalf("after %d answers (-want +got):\n%s", l.given, diff)
				}
			}
		})
	}
}

func TestDeliverStep_FallsBackToHTTP(t *testing.T) {
	l := newLearner(t)
	r := l.useDirectly(newRealReplica(t, realShapes()["rekt"], current))
	l.give(1)
	l.give(1)
	broken := l.streams.take(r)
	broken.close()
	l.streams.put(r, broken)
	if a, err := l.deliverStep(t.Context(), r, &wire.StepRequest{Student: "a"}); err != nil || a.status != http.StatusOK {
		t.Errorf("got %+v and error %v after a stream broke, want status 200", a, err)
	}
}

func TestDeliverStep_UsesHTTPBehindAProxyThatRefusesUpgrades(t *testing.T) {
	for name, refuse := range map[string]func(http.ResponseWriter){
		"status": func(w http.ResponseWriter) { w.WriteHeader(http.StatusMethodNotAllowed) },
		"reset": func(w http.ResponseWriter) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			_, _ = io.WriteString(conn, "HTTP") // so that the transport does not retry
			_ = conn.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFakeCluster(t, "")
			upgrades := make(chan struct{}, 3)
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
				w.Header().Set(wire.HeaderStepStream, wire.StepProtocol)
				if req.Method == http.MethodGet {
					upgrades <- struct{}{}
					refuse(w)
				}
			}))
			defer proxy.Close()
			r := &replica{addr: proxy.Listener.Addr().String()}
			for range 3 {
				if a, err := l.deliverStep(t.Context(), r, &wire.StepRequest{}); err != nil || a.status != http.StatusOK {
					t.Errorf("got %+v and error %v behind a proxy, want status 200", a, err)
				}
			}
			if len(upgrades) != 1 {
				t.Errorf("got %d upgrade requests, want 1", len(upgrades))
			}
		})
	}
}

// A stream whose step was abandoned must not be reused, or the next student would get the late response.
func TestStreamStep_DiscardsTheStreamOfACancelledStep(t *testing.T) {
	o := newFakeCluster(t, "")
	ctx, cancel := context.WithCancel(t.Context())
	silent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, in, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close() //nolint:errcheck // a test
		_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "+wire.StepProtocol+"\r\n\r\n")
		_, _, _ = wire.ReadFrame(in, wire.MaxStreamedStep)
		cancel()
		_, _ = io.Copy(io.Discard, in)
	}))
	defer silent.Close()
	r := &replica{addr: silent.Listener.Addr().String()}
	if _, err := o.streamStep(ctx, r, &wire.StepRequest{}); !errors.Is(err, context.Canceled) || o.streams.take(r) != nil {
		t.Errorf("got %v, want context.Canceled and no idle stream", err)
	}
}

type closeCounter struct {
	io.ReadWriter
	closed int
}

func (c *closeCounter) Close() error { c.closed++; return nil }

func TestIdleStreams_ClosesExpiredStreamsAndStreamsReturnedAfterClose(t *testing.T) {
	var p idleStreams
	r, conn := &replica{}, &closeCounter{}
	old, recent := &stream{conn: conn}, &stream{conn: conn}
	p.put(r, old)
	p.put(r, recent)
	old.idleSince = old.idleSince.Add(-2 * idleTime)
	if p.closeIdle(idleTime); conn.closed != 1 || p.take(r) != recent || p.take(r) != nil {
		t.Errorf("got %d closed streams, want only the old stream closed", conn.closed)
	}
	p.put(r, recent)
	p.close()
	if p.put(r, &stream{conn: conn}); conn.closed != 3 || len(p.byReplica) != 0 {
		t.Errorf("got %d closed streams and %d replicas, want 3 and 0", conn.closed, len(p.byReplica))
	}
}

// The hedge runs on a timer's goroutine, where a panic would end the process.
func TestReplicaSearch_PanicsOnTheCallersGoroutine(t *testing.T) {
	o, replicas := newFakeCluster(t, ""), []*replica{{addr: "a"}, {addr: "b"}}
	s := replicaSearch{
		g: o.Gateway, hedgeDelay: time.Nanosecond, candidates: func() []*replica { return replicas },
		prepare: func(_ context.Context, r *replica) (sendRequest, error) {
			if r.addr == "b" {
				panic("in the hedge")
			}
			return func(ctx context.Context) (*replicaResponse, error) { <-ctx.Done(); return nil, ctx.Err() }, nil
		},
	}
	defer func() {
		if text, _ := recover().(string); !strings.HasPrefix(text, "in the hedge") {
			t.Errorf("got the panic %q, want that of the hedge", text)
		}
	}()
	_, _, _ = s.run(t.Context())
}
