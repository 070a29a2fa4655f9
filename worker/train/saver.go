package train

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/worker/task"
)

// saveWait limits how long a failed task waits for its last checkpoint to be saved.
const saveWait = 2 * time.Second

// After each save, the saver pauses for the duration of the save times pauseFactor, but at most maxSavePause. Saving
// competes with training for CPU, so a large model with short epochs should not be saved after every epoch. Time spent
// waiting for coordinators does not count toward the duration.
const (
	pauseFactor  = 19
	maxSavePause = time.Minute
)

// saver stores training states in the background, so that training never waits for a save. If states arrive faster than
// they can be saved, only the newest is saved.
type saver struct {
	env       task.Env
	stage     string           // JOB/STAGE
	next      chan pendingSave // holds the newest state that is waiting to be saved
	freeState chan *dkt.State  // holds a state that has been saved, so that enqueue can reuse its memory
	flush     chan struct{}    // closed by finish to skip the pause before the last save
	cancel    context.CancelFunc
	wg        sync.WaitGroup
}

// pendingSave is a state to save, and the round that produced it.
type pendingSave struct {
	st    *dkt.State
	round uint64
}

// newSaver starts a saver for the stage JOB/STAGE. The caller must call finish.
func newSaver(ctx context.Context, env task.Env, stage string) *saver {
	ctx, cancel := context.WithCancel(ctx)
	s := &saver{
		env:       env,
		stage:     stage,
		next:      make(chan pendingSave, 1),
		freeState: make(chan *dkt.State, 1),
		flush:     make(chan struct{}),
		cancel:    cancel,
	}
	s.wg.Go(func() { s.run(ctx) })
	return s
}

// enqueue queues a copy of st for saving. It must not be called concurrently, or after finish.
func (s *saver) enqueue(st *dkt.State, round uint64) {
	buffer := s.takeReusableState()
	s.next <- pendingSave{st: st.CloneInto(buffer), round: round}
}

// takeReusableState returns a state whose memory may be overwritten, or nil. It prefers the state that is still waiting
// to be saved, which it removes from the queue.
func (s *saver) takeReusableState() *dkt.State {
	select {
	case waiting := <-s.next:
		return waiting.st
	default:
	}
	select {
	case saved := <-s.freeState:
		return saved
	default:
		return nil
	}
}

// run saves states one at a time, until finish is called or ctx ends. After each save, it offers the state's memory for
// reuse and pauses; see pauseFactor.
func (s *saver) run(ctx context.Context) {
	for {
		select {
		case pending, ok := <-s.next:
			if !ok {
				return
			}
			worked, err := s.save(ctx, pending.st, pending.round)
			if err != nil && ctx.Err() == nil {
				s.env.Logger.Warn("checkpoint not saved", "epoch", pending.st.Epoch, "error", err)
			}
			select {
			case s.freeState <- pending.st:
			default:
			}
			s.sleep(ctx, min(pauseFactor*worked, maxSavePause))
		case <-ctx.Done():
			return
		}
	}
}

// sleep waits for d, or until finish requests the last save or ctx ends.
func (s *saver) sleep(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-s.flush:
	case <-ctx.Done():
	}
}

// save stores a state and then reports it as the stage's newest checkpoint. The blob includes the stage name and the
// round number, so that its hash differs from that of any checkpoint that was discarded earlier. save returns its
// duration, excluding time spent waiting for coordinators.
func (s *saver) save(ctx context.Context, st *dkt.State, round uint64) (worked time.Duration, err error) {
	begin := time.Now()
	countingCtx, waited := CountWaits(ctx)
	label := fmt.Sprint(s.stage, "/", round)
	hash, err := putState(countingCtx, s.env, st, label)
	worked = time.Since(begin) - time.Duration(waited.Load())
	if err != nil {
		return worked, err
	}
	return worked, s.env.Checkpoint(ctx, wire.Checkpoint{Hash: hash, Epoch: st.Epoch, Step: st.Step})
}

// putState encodes a state together with label, stores it as a blob and returns the blob's hash.
func putState(ctx context.Context, env task.Env, st *dkt.State, label string) (string, error) {
	f, err := checkpoint.State(st, label)
	if err != nil {
		return "", err
	}
	hash, _, err := env.Blobs.Put(ctx, f)
	return hash, err
}

// finish stops the saver. If flush is true, it first waits up to saveWait for the newest state to be saved, so that the
// task's next attempt can resume from it.
func (s *saver) finish(flush bool) {
	if flush {
		close(s.next)
		close(s.flush)
		t := time.AfterFunc(saveWait, s.cancel)
		defer t.Stop()
		s.wg.Wait()
	}
	s.cancel()
	s.wg.Wait()
}
