package gateway

import (
	"io"
	"log/slog"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// timedReplicas is a gateway with two replicas whose latencies a test can change.
type timedReplicas struct {
	*slowReplicas
	addrs  []string
	delays [2]atomic.Int64 // nanoseconds
	served [2]atomic.Int64
}

func newTimedReplicas() *timedReplicas {
	o := &timedReplicas{slowReplicas: &slowReplicas{net: simnet.New(1)}}
	for k, name := range []string{"a", "b"} {
		l := o.net.Host(name).Listen(0)
		server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			o.served[k].Add(1)
			<-time.After(time.Duration(o.delays[k].Load()))
		})}
		go server.Serve(l) //nolint:errcheck // it ends with the test
		o.closed = append(o.closed, server.Close)
		o.addrs = append(o.addrs, l.Addr().String())
	}
	d := Deployed{Model: "m", Routes: trafficRoutes(100), Replicas: map[int][]string{1: o.addrs}}
	o.Gateway = New(Config{
		ID: "c1", State: state.New(), Deployments: func() []Deployed { return []Deployed{d} },
		Dial: o.net.Host("gateway").Dial, Logger: slog.New(slog.DiscardHandler),
	})
	return o
}

// percentOfSecond sets the latencies, lets the gateway adapt, and returns the second replica's percentage of the requests.
func (o *timedReplicas) percentOfSecond(t *testing.T, first, second time.Duration) int64 {
	t.Helper()
	o.delays[0].Store(first.Nanoseconds())
	o.delays[1].Store(second.Nanoseconds())
	const requests = 800
	for range 2 {
		o.served[1].Store(0)
		for range requests {
			o.invoke(t.Context(), 1)
		}
	}
	return 100 * o.served[1].Load() / requests
}

func TestGateway_SendsLessTrafficToASlowReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		o := newTimedReplicas()
		defer o.close()
		for _, phase := range []struct {
			name          string
			first, second time.Duration
			isSlow        bool
		}{
			{"a small difference", ms, 20 * ms, false},
			{"both are overloaded", 100 * ms, 200 * ms, false},
			{"one is slow", 10 * ms, 180 * ms, true},
			{"it has recovered", 10 * ms, 10 * ms, false},
		} {
			percent := o.percentOfSecond(t, phase.first, phase.second)
			if isAvoided := percent < 10; isAvoided != phase.isSlow || percent == 0 {
				t.Errorf("%s: the second replica got %d %% of the requests", phase.name, percent)
			}
			if got := o.SlowReplicas(); got[o.addrs[0]] || got[o.addrs[1]] != phase.isSlow {
				t.Errorf("%s: got slow replicas %v", phase.name, got)
			}
		}
	})
}

func TestSlowReplicas_NeedsTheAgreementOfAllGateways(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newTimedReplicas()
		defer o.close()
		o.reports.store(wire.GatewayReport{Gateway: "c2", Slow: map[string]bool{"a": true, "b": true, "c": true}})
		o.reports.store(wire.GatewayReport{Gateway: "c3", Slow: map[string]bool{"a": true, "b": false}})
		if d := cmp.Diff(map[string]bool{"a": true, "c": true}, o.SlowReplicas()); d != "" {
			t.Error(d)
		}
	})
}
