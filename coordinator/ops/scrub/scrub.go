// Package scrub detects corrupt or missing blobs and repairs them from other coordinators.
//
// Each coordinator reads all of its blobs at a limited rate. The leader also checks frequently that
// every blob referenced by the state exists, which does not require reading the blobs. The leader
// commits the list of blobs that it cannot repair, so that the alert survives restarts and leader
// changes. The leader's view is sufficient: if any coordinator has an intact copy, the leader can
// repair its own copy, and the other coordinators can then repair theirs.
package scrub

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math/rand/v2"
	"sync"
	"time"

	"cohort/coordinator/cluster/blobs"
	"cohort/coordinator/ops/blobrefs"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	// bytesPerSecond limits how fast the background scrub reads.
	bytesPerSecond = 8 << 20
	// openCost is the number of bytes that opening a file counts as under the rate limit. It limits the files read per
	// second.
	openCost = 64 << 10
	// After a pass, the scrub pauses for pauseFactor times the pass's duration, clamped to minPause and maxPause.
	pauseFactor = 50
	minPause    = 30 * time.Second
	maxPause    = 24 * time.Hour
)

// Config holds the service's dependencies.
type Config struct {
	service.Core
	Files        *blobs.Store // local blob store; nil if this coordinator has none
	Coordinators func() []wire.Coordinator
	// VerifyAt asks the coordinator at an HTTP address to verify a batch of its blobs.
	VerifyAt func(ctx context.Context, addr string, q wire.VerifyCopiesRequest) (wire.VerifiedCopies, error)
}

type scrubber struct {
	Config
	checking sync.Mutex // held during a search for lost blobs; guards lister
	lister   blobrefs.Lister
}

// New returns the scrub service.
func New(c Config) service.Service {
	s := &scrubber{Config: c}
	d := service.Service{Routes: []route.Route{
		route.OnLeader("POST /v1/verify", route.Admin, route.JSON(s.serveVerify),
			"Verify and repair blobs on all coordinators. Repeat the request with the response's `next` field until that field is empty"),
		route.Anywhere("POST /v1/copies/verify", route.Coordinator, route.JSON(s.serveVerifyCopies), "Verify and repair a batch of this coordinator's blobs"),
	}}
	if c.Files != nil {
		d.Run = append(d.Run, s.scrub)
		d.Lead = append(d.Lead, s.watchLost)
	}
	return d
}

// scrub verifies this coordinator's blobs repeatedly until ctx ends. Passes start at a hash chosen randomly at startup,
// so that frequent restarts do not leave the same blobs unread.
func (s *scrubber) scrub(ctx context.Context) {
	start := fmt.Sprintf("%02x", rand.N(256))
	for rest := minPause; sleep.For(ctx, rest); {
		began := time.Now()
		err := errors.Join(s.scrubRange(ctx, start, "g"), s.scrubRange(ctx, "", start)) // "g" sorts after all hashes
		if err != nil && ctx.Err() == nil {
			s.Log.Warn("blobs could not be listed for scrubbing", "error", err)
		}
		rest = min(max(pauseFactor*time.Since(began), minPause), maxPause)
	}
}

// scrubRange verifies the blobs between two hashes at the limited rate.
func (s *scrubber) scrubRange(ctx context.Context, after, before string) error {
	limit := &throttle{pause: func(d time.Duration) { sleep.For(ctx, d) }}
	for hash, err := range s.ownBlobs(after) {
		if err != nil || hash >= before || ctx.Err() != nil {
			return err
		}
		limit.charge(openCost)
		_, _ = s.Files.Verify(ctx, hash, limit) // on failure, the store logs the error and remembers the blob as corrupt
	}
	return nil
}

// ownBlobs yields, in ascending order, the hashes of this coordinator's blobs that are greater than after. It skips
// blobs that were removed since they were listed, because verifying them would fetch them again from a peer.
func (s *scrubber) ownBlobs(after string) iter.Seq2[string, error] {
	const pageSize = 1000
	return func(yield func(string, error) bool) {
		for {
			page, err := s.Files.Own.List(after, pageSize)
			if err != nil {
				yield("", err)
			}
			if err != nil || len(page) == 0 {
				return
			}
			for _, after = range page {
				if _, err := s.Files.Own.Usage(after); !errors.Is(err, fs.ErrNotExist) && !yield(after, nil) {
					return
				}
			}
		}
	}
}

// throttle is a writer that discards its input, at a rate of at most bytesPerSecond.
type throttle struct {
	pause func(time.Duration)
	bytes int // bytes charged since the last pause
}

func (t *throttle) Write(p []byte) (int, error) {
	t.charge(len(p))
	return len(p), nil
}

func (t *throttle) charge(bytes int) {
	const burst = 1 << 20
	t.bytes += bytes
	if t.bytes >= burst {
		t.pause(time.Duration(t.bytes) * time.Second / bytesPerSecond)
		t.bytes = 0
	}
}
