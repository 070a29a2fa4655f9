package scriptmodel

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"cohort/dataplane/support/sleep"
	"cohort/worker/model"
	"cohort/worker/model/batch"
)

const (
	// servingBatch is small, so that a long history neither holds up other students nor runs into servingTimeout.
	servingBatch = 8
	// servingTimeout is shorter than a gateway's patience, so that the gateway gets an error and does not send the request again.
	servingTimeout = 5 * time.Second
	// restartPause is the time between two failed starts.
	restartPause = 5 * time.Second
)

// errPredictor marks the errors of the user's process, as opposed to those of the replica.
var errPredictor = errors.New("the predictor has failed")

// sharedProcess lets a replica's calls take turns at one predictor, and restarts it after a failure.
type sharedProcess struct {
	idle     chan model.Predictor // holds the predictor while nobody uses it
	skills   []string
	maxQueue int

	life context.Context //nolint:containedctx // a line must outlast its call, or else a cancelled call would end the process
	end  context.CancelFunc

	calls        atomic.Int32
	isRestarting atomic.Bool
}

func newSharedProcess(m model.Stored) *sharedProcess {
	s := &sharedProcess{idle: make(chan model.Predictor, 1), skills: m.Info.Skills, maxQueue: m.Queue}
	s.life, s.end = context.WithCancel(context.Background())
	s.idle <- m.Predictor
	return s
}

// Queued implements model.Network.
func (s *sharedProcess) Queued() int { return int(s.calls.Load()) }

// Close implements model.Network.
func (s *sharedProcess) Close() {
	s.end()
	(<-s.idle).Close()
}

// predict answers the requests of one call. It gives the process up after each line.
func (s *sharedProcess) predict(ctx context.Context, requests []Request) (all [][]float32, err error) {
	defer s.calls.Add(-1)
	if waiting := int(s.calls.Add(1)) - 1; s.maxQueue > 0 && waiting > s.maxQueue {
		return nil, batch.ErrBusy
	}
	for line := range slices.Chunk(requests, servingBatch) {
		found, err := s.predictLine(ctx, line)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func (s *sharedProcess) predictLine(ctx context.Context, requests []Request) ([][]float32, error) {
	if s.isRestarting.Load() {
		return nil, batch.ErrBusy
	}
	var p model.Predictor
	select {
	case p = <-s.idle:
	case <-s.life.Done():
		return nil, batch.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer s.release(p)
	if !p.IsRunning() { // it has ended while it was idle, through no fault of this call
		return nil, batch.ErrBusy
	}
	found, err := Predict(s.life, p, requests, servingTimeout) //nolint:contextcheck // see life
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errPredictor, err)
	}
	return found, nil
}

func (s *sharedProcess) release(p model.Predictor) {
	if p.IsRunning() {
		s.idle <- p
		return
	}
	s.isRestarting.Store(true)
	go s.restart(p)
}

// restart makes the predictor idle again once it has passed the probes. Gateways use other replicas meanwhile.
func (s *sharedProcess) restart(p model.Predictor) {
	for s.life.Err() == nil && Probe(s.life, p, s.skills) != nil {
		sleep.For(s.life, restartPause)
	}
	s.isRestarting.Store(false)
	s.idle <- p
}
