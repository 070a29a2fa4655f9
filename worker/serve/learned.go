package serve

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
)

// corrections are what is added to the logits of questions, by the model's number of the item.
type corrections map[int64]float32

// corrector is a network that corrects its predictions of questions by how those of their answers went.
type corrector interface {
	// correctionsWith returns the corrections by the sums of the training and those of live answers.
	correctionsWith(live []checkpoint.LearnedQuestion) corrections
}

const (
	learnedKept  = 4                      // blobs, the newest; several versions of the log's end may be asked for in turn
	learnedWait  = 200 * time.Millisecond // how long after the first request for a blob others wait for it
	learnedRetry = 10 * time.Second       // after which a blob is loaded again that could not be loaded
)

// learnedQuestions keeps the corrections that live answers have led to, by the blobs that requests name.
type learnedQuestions struct {
	blobs  lake.Blobs
	of     corrector // nil: the model corrects nothing
	log    *slog.Logger
	ctx    context.Context //nolint:containedctx // of the loads, which outlive the requests that begin them
	cancel context.CancelFunc
	loads  sync.WaitGroup

	mu   sync.Mutex // guards below
	kept []*learnedLoad
}

// learnedLoad is a blob that is being loaded, or was.
type learnedLoad struct {
	hash  string
	began time.Time
	done  chan struct{} // closed at the end; guards below

	position    uint64 // 0: it could not be loaded
	corrections corrections
}

func newLearnedQuestions(c Config, n network) *learnedQuestions {
	l := &learnedQuestions{blobs: c.Blobs, log: c.Logger}
	l.of, _ = n.(corrector)
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// close ends the loads.
func (l *learnedQuestions) close() {
	l.mu.Lock()
	l.cancel()
	l.mu.Unlock()
	l.loads.Wait()
}

// find returns the corrections of a blob, and the position in the log of attempts up to which they count answers. The
// position is 0 if they are not here soon.
func (l *learnedQuestions) find(ctx context.Context, hash string) (c corrections, position uint64) {
	if hash == "" || l.of == nil {
		return nil, 0
	}
	load := l.begin(hash)
	select {
	case <-load.done:
		return load.corrections, load.position
	default:
	}
	timer := time.NewTimer(time.Until(load.began.Add(learnedWait)))
	defer timer.Stop()
	select {
	case <-load.done:
		return load.corrections, load.position
	case <-timer.C:
	case <-ctx.Done():
	}
	return nil, 0
}

// begin returns the load of a blob, and starts it if there is none.
func (l *learnedQuestions) begin(hash string) *learnedLoad {
	l.mu.Lock()
	defer l.mu.Unlock()
	for k, load := range l.kept {
		if load.hash == hash {
			if !load.hasFailed() || time.Since(load.began) < learnedRetry {
				return load
			}
			l.kept = append(l.kept[:k:k], l.kept[k+1:]...)
			break
		}
	}
	load := &learnedLoad{hash: hash, began: time.Now(), done: make(chan struct{})}
	if l.kept = append(l.kept, load); len(l.kept) > learnedKept {
		l.kept = l.kept[1:]
	}
	if l.ctx.Err() != nil {
		close(load.done)
		return load
	}
	l.loads.Go(func() {
		defer close(load.done)
		found, err := checkpoint.ReadLearned(l.ctx, l.blobs, hash)
		if err != nil {
			if !errors.Is(err, context.Canceled) {
				l.log.Warn("could not load the online updates of item difficulty: using the difficulties from training", "error", err)
			}
			return
		}
		load.position, load.corrections = found.Position, l.of.correctionsWith(found.Questions)
	})
	return load
}

// hasFailed reports whether the load has ended without corrections.
func (l *learnedLoad) hasFailed() bool {
	select {
	case <-l.done:
		return l.position == 0
	default:
		return false
	}
}
