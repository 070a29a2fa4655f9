package scrub

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/ops/blobrefs"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

const (
	// stepTime is how long a coordinator reads blobs for one request. It always finishes the current blob.
	stepTime = 2 * time.Second
	// stepTimeout limits the wait for a coordinator that has stopped responding.
	stepTimeout = 10 * time.Minute
)

// serveVerify has all coordinators verify their next batch of blobs. After the last batch, it also lists the lost
// blobs.
func (s *scrubber) serveVerify(r *http.Request, q wire.VerifyRequest) (wire.VerifyReply, error) {
	if s.Files == nil {
		return wire.VerifyReply{}, s.errNoBlobs()
	}
	reply := wire.VerifyReply{Coordinators: s.stepAll(r.Context(), q), Next: map[string]string{}, Lost: []wire.LostBlob{}}
	for _, c := range reply.Coordinators {
		if c.Next != "" {
			reply.Next[c.Coordinator] = c.Next
		}
	}
	if len(reply.Next) == 0 {
		f, err := s.recordLost(r.Context())
		if err != nil {
			return wire.VerifyReply{}, err
		}
		reply.Needed = f.needed
		reply.Lost = f.lost
		reply.WrittenOff = s.listWrittenOff()
	}
	return reply, nil
}

// listWrittenOff returns the written-off blobs that may be stored again.
func (s *scrubber) listWrittenOff() (all []wire.LostBlob) {
	for _, b := range blobrefs.Restorable(s.State.Read()) {
		all = append(all, wire.LostBlob{Hash: b.Hash, What: b.What})
	}
	return all
}

func (s *scrubber) errNoBlobs() error {
	return service.Conflict("coordinator %s has no local blob store, so it cannot verify blobs", s.ID)
}

// stepAll runs scrubber.step concurrently on each coordinator that still has blobs to verify.
func (s *scrubber) stepAll(ctx context.Context, q wire.VerifyRequest) []wire.VerifiedCopies {
	members := slices.DeleteFunc(slices.Clone(s.Coordinators()), func(c wire.Coordinator) bool {
		return c.Raft == "" || (len(q.Next) > 0 && q.Next[c.ID] == "")
	})
	results := make([]wire.VerifiedCopies, len(members))
	var calls sync.WaitGroup
	for k, c := range members {
		calls.Go(func() {
			result, err := s.stepAt(ctx, c, wire.VerifyCopiesRequest{After: q.Next[c.ID], Quick: q.Quick})
			result.Coordinator = c.ID
			if err != nil {
				result.Next = ""
				result.Error = err.Error()
			}
			results[k] = result
		})
	}
	calls.Wait()
	return results
}

func (s *scrubber) stepAt(ctx context.Context, c wire.Coordinator, q wire.VerifyCopiesRequest) (wire.VerifiedCopies, error) {
	if c.ID == s.ID {
		return s.step(ctx, q)
	}
	if !c.Alive || c.HTTP == "" {
		return wire.VerifiedCopies{}, errors.New("the coordinator is down")
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return s.VerifyAt(ctx, c.HTTP, q)
}

func (s *scrubber) serveVerifyCopies(r *http.Request, q wire.VerifyCopiesRequest) (wire.VerifiedCopies, error) {
	if s.Files == nil {
		return wire.VerifiedCopies{}, s.errNoBlobs()
	}
	return s.step(r.Context(), q)
}

// step verifies this coordinator's blobs at full speed for stepTime. After the last blob, it repairs missing blobs.
func (s *scrubber) step(ctx context.Context, q wire.VerifyCopiesRequest) (wire.VerifiedCopies, error) {
	result := wire.VerifiedCopies{Coordinator: s.ID}
	if !q.Quick {
		if err := s.readBlobs(ctx, q.After, &result); err != nil || result.Next != "" {
			return result, err
		}
	}
	s.checking.Lock()
	defer s.checking.Unlock()
	f, err := s.findLost(ctx)
	result.Repaired += f.repaired
	return result, err
}

func (s *scrubber) readBlobs(ctx context.Context, after string, result *wire.VerifiedCopies) error {
	began := time.Now()
	for hash, err := range s.ownBlobs(after) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		// The error is ignored: the store remembers a blob that it cannot repair, and findLost retries the repair.
		if repaired, _ := s.Files.Verify(ctx, hash, byteCounter{&result.Bytes}); repaired {
			result.Repaired++
		}
		result.Blobs++
		if time.Since(began) >= stepTime {
			result.Next = hash
			break
		}
	}
	return nil
}

type byteCounter struct{ bytes *int64 }

func (c byteCounter) Write(p []byte) (int, error) {
	*c.bytes += int64(len(p))
	return len(p), nil
}
