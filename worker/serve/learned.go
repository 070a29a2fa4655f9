package serve

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/worker/model"
)

const (
	learnedKept  = 4                      // number of recently requested blobs to cache, because requests may alternate between several
	learnedWait  = 200 * time.Millisecond // how long requests wait for a blob, measured from the start of its load
	learnedRetry = 10 * time.Second       // delay before a failed load is retried
)

// learnedQuestions caches the per-item corrections that were learned from live answers. Each version of the corrections
// is a blob, and each request gives the hash of the version to use.
type learnedQuestions struct {
	blobs  lake.Blobs
	of     model.Corrector // nil if the model has no corrections
	log    *slog.Logger
	ctx    context.Context //nolint:containedctx // loads outlive the requests that start them
	cancel context.CancelFunc
	loads  sync.WaitGroup

	mu   sync.Mutex // guards the fields below
	kept []*learnedLoad
}

// learnedLoad is a running or finished load of a blob.
type learnedLoad struct {
	hash  string
	began time.Time
	done  chan struct{} // closed when the load ends; the fields below are valid after that

	position    uint64 // position in the attempt log that the corrections cover; 0 if the load failed
	corrections model.Corrections
}

func newLearnedQuestions(c Config, n model.Network) *learnedQuestions {
	l := &learnedQuestions{blobs: c.Blobs, log: c.Logger}
	l.of, _ = n.(model.Corrector)
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// Close cancels the running loads and waits for them.
func (l *learnedQuestions) Close() {
	l.mu.Lock()
	l.cancel()
	l.mu.Unlock()
	l.loads.Wait()
}

// find returns a blob's corrections, and the position in the attempt log up to which they include answers. The position
// is 0 if the load fails or takes longer than learnedWait.
func (l *learnedQuestions) find(ctx context.Context, hash string) (c model.Corrections, position uint64) {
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
	l.kept = append(l.kept, load)
	if len(l.kept) > learnedKept {
		l.kept = l.kept[1:]
	}
	if l.ctx.Err() != nil {
		close(load.done)
		return load
	}
	l.loads.Go(func() {
		defer close(load.done)
		found, position, err := l.read(hash)
		if err != nil {
			if !errors.Is(err, context.Canceled) {
				l.log.Warn("could not load the online updates of item difficulty: using the difficulties from training", "error", err)
			}
			return
		}
		load.position = position
		load.corrections = found
	})
	return load
}

// read returns a blob's corrections and position. It reuses base layers from the cache, and reads only the missing
// layers.
func (l *learnedQuestions) read(hash string) (c model.Corrections, position uint64, err error) {
	top, err := checkpoint.ReadLearnedLayer(l.ctx, l.blobs, hash)
	if err != nil {
		return nil, 0, err //nolint:wrapcheck // the error already names what was read
	}
	for _, base := range top.Bases {
		if loaded := l.loadedThrough(base); loaded != nil {
			c = loaded
			continue
		}
		layer, err := checkpoint.ReadLearnedLayer(l.ctx, l.blobs, base)
		if err != nil {
			return nil, 0, err //nolint:wrapcheck // the error already names what was read
		}
		c = l.of.CorrectionsWith(c, base, layer.Questions)
	}
	return l.of.CorrectionsWith(c, hash, top.Questions), top.Position, nil
}

// loadedThrough searches the cache for the layer with the given hash. It returns that layer and the layers below it, or
// nil. A layer's hash determines the layers below it.
func (l *learnedQuestions) loadedThrough(hash string) model.Corrections {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, load := range l.kept {
		select {
		case <-load.done:
			if k := slices.IndexFunc(load.corrections, func(c model.CorrectionLayer) bool { return c.Hash == hash }); k >= 0 {
				return load.corrections[:k+1]
			}
		default:
		}
	}
	return nil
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
