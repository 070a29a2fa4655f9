package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"cohort/bench"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// longestCall is the timeout of a user's call, including retries.
const longestCall = 20 * time.Second

// users continuously sends attempts, requests predictions and writes small records. Each call fails over between the
// coordinators until one responds.
type users struct {
	s           *site
	api         *client.Client
	gateways    []*Client // one client per coordinator
	acks        *acknowledged
	repeated    atomic.Int64 // number of retried prediction requests
	attempts    *bench.Traffic
	predictions *bench.Traffic
	records     *ledger
	endRecords  context.CancelFunc
}

// startUsers starts sending rate attempts per second, and predictions at the same rate.
func (s *site) startUsers(rate float64) *users {
	s.t.Helper()
	u := &users{
		s: s, api: client.New(s.Addrs, client.Options{Actor: "student", Patience: longestCall}),
		acks: &acknowledged{all: map[string][]wire.AttemptsReply{}},
	}
	s.t.Cleanup(u.api.Close)
	for _, addr := range s.Addrs {
		c := s.NewClient()
		c.Base = "http://" + addr
		s.t.Cleanup(c.HTTP.CloseIdleConnections)
		u.gateways = append(u.gateways, c)
	}
	ctx, end := context.WithCancel(s.ctx)
	s.t.Cleanup(end)
	u.endRecords, u.records = end, startLedger(ctx, s.API)
	u.attempts = bench.StartTraffic(s.ctx, rate, 0, u.attempt)
	u.predictions = bench.StartTraffic(s.ctx, rate, 0, u.predict)
	return u
}

// attempt sends the kth attempt.
func (u *users) attempt(ctx context.Context, k int) error {
	r := rand.New(rand.NewPCG(13, uint64(k)))
	a := wire.Attempt{ID: fmt.Sprintf("user-%d", k), Skill: fmt.Sprint(1 + r.IntN(skills)), Correct: r.IntN(10) < 7}
	reply, err := u.api.SendAttempts(ctx, served, fmt.Sprintf("student-%d", k%students), []wire.Attempt{a})
	if err != nil {
		return fmt.Errorf("attempt %s: %w", a.ID, err)
	}
	if reply.Model == nil || len(reply.P) != skills {
		return fmt.Errorf("attempt %s: %+v", a.ID, reply)
	}
	u.acks.put(a.ID, reply)
	return nil
}

// predict requests the kth prediction, trying the coordinators in turn until one responds.
func (u *users) predict(ctx context.Context, k int) error {
	ctx, cancel := context.WithTimeout(ctx, longestCall)
	defer cancel()
	for try := k; ; try++ {
		var reply struct {
			Predictions [][]float64 `json:"predictions"`
		}
		_, err := u.gateways[try%len(u.gateways)].Post(ctx, "/invocations", invocation(k), &reply)
		if err == nil && (len(reply.Predictions) != 1 || len(reply.Predictions[0]) != skills) {
			return fmt.Errorf("prediction %d: %v", k, reply.Predictions)
		}
		if err == nil || ctx.Err() != nil {
			return err
		}
		u.repeated.Add(1)
		sleep.For(ctx, 20*time.Millisecond)
	}
}

// stop waits for the calls in flight. It checks that every call succeeded, and that the cluster still has all
// acknowledged writes.
func (u *users) stop() {
	u.s.t.Helper()
	for what, traffic := range map[string]*bench.Traffic{"attempts": u.attempts, "predictions": u.predictions} {
		f := traffic.Stop()
		u.s.t.Logf("%s: %s", what, f)
		if f.Failed > 0 || f.Requests == 0 {
			u.s.t.Errorf("%d of %d %s were never answered: %v", f.Failed, f.Requests, what, f.Faults)
		}
	}
	u.endRecords()
	lost, err := u.records.missing(u.s.ctx)
	if err != nil || len(lost) > 0 || len(u.records.acknowledged) == 0 {
		u.s.t.Errorf("of %d acknowledged records are gone: %v, %v", len(u.records.acknowledged), lost, err)
	}
	u.s.t.Logf("%d records are there; %d predictions had to be asked for again", len(u.records.acknowledged), u.repeated.Load())
	u.s.replay(u.acks, 1)
}
