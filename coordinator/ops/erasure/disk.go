package erasure

import (
	"context"
	"net/http"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// Disk is the disk of this coordinator, from which erased students' data must be removed.
type Disk interface {
	// BeginCleanup is called at the start of each cleanup, with the Raft index of the latest erasure command.
	BeginCleanup(through uint64)
	// Compacted returns the index up to which the Raft log has been deleted.
	Compacted() uint64
	// CleanupSteps returns the same steps on every call, in order. They need not remove the blobs that the state lists as
	// erased, because removeFiles does that.
	CleanupSteps() []CleanupStep
	// ReportClean tells the leader that the disk is clean.
	ReportClean(ctx context.Context, d wire.CleanedDisk) error
}

// CleanupStep removes the students' data from one component of the coordinator. through is the Raft index of the latest
// erasure command. A step that returns an error is retried.
type CleanupStep func(ctx context.Context, v *state.View, through uint64) error

const (
	// After a failed cleanup, a coordinator waits for cleanRetry, or for cleanPauseFactor times as long as the cleanup
	// took if that is longer.
	cleanRetry       = 2 * time.Second
	cleanPauseFactor = 10
)

// cleanDisk removes erased students' data from this coordinator's disk after each erasure command, until ctx ends. See
// DESIGN.md.
func (s *Service) cleanDisk(ctx context.Context) {
	var done cleanedSteps
	for lastLogged := ""; ctx.Err() == nil; {
		var change state.Watch
		v := s.State.Read()
		v.WatchErased(&change)
		began := time.Now()
		s.Disk.BeginCleanup(v.ErasedThrough())
		end := s.metrics.begin(phaseDisk)
		err := s.removeFiles(v)
		if err == nil {
			err = s.cleanRest(ctx, v, &done)
		}
		end()
		if err == nil {
			lastLogged = ""
			_ = change.Wait(ctx) // fails only when ctx ends
			continue
		}
		if err.Error() != lastLogged && ctx.Err() == nil {
			lastLogged = err.Error()
			s.Log.Info("data of erased students may remain on this disk; retrying", "reason", err)
		}
		sleep.For(ctx, max(cleanRetry, cleanPauseFactor*time.Since(began)))
	}
}

// removeFiles removes the blobs that the state lists as erased.
func (s *Service) removeFiles(v *state.View) error {
	for _, hash := range v.ErasedFiles() {
		if err := s.RemoveBlob(hash); err != nil {
			return err
		}
	}
	return nil
}

// cleanedSteps counts the cleanup steps that have succeeded for an erasure, so that a retry does not repeat them.
type cleanedSteps struct {
	through uint64
	count   int
}

// cleanRest runs the cleanup steps and then reports the disk as clean. It does nothing if the disk is already
// clean.
func (s *Service) cleanRest(ctx context.Context, v *state.View, done *cleanedSteps) error {
	through := v.ErasedThrough()
	if through == 0 || cleanedThrough(v, s.ID, s.Disk.Compacted()) >= through {
		return nil
	}
	if done.through != through {
		*done = cleanedSteps{through: through}
	}
	steps := s.Disk.CleanupSteps()
	for ; done.count < len(steps); done.count++ {
		if err := steps[done.count](ctx, v, through); err != nil {
			return err
		}
	}
	s.Log.Info("this disk no longer holds data of erased students", "through", through)
	return s.Disk.ReportClean(ctx, wire.CleanedDisk{Coordinator: s.ID, Through: through})
}

// cleanedThrough returns the Raft index of the last erasure for which a coordinator has cleaned its disk. It caps the
// index that the coordinator reported at compacted, the index up to which the coordinator's Raft log is deleted. The
// cap is needed because a coordinator that has lost its disk since its report may have received old log entries again.
func cleanedThrough(v *state.View, coordinator string, compacted uint64) uint64 {
	for _, d := range v.CleanedDisks() {
		if d.Coordinator == coordinator {
			return min(d.Through, compacted)
		}
	}
	return 0
}

// IndexedMasks returns the attempt index keys (masked IDs) of the erased students who may still be in a coordinator's
// index. compacted is the result of Disk.Compacted. ok is false if a student has no wire.ErasureLookup, in which case
// the index must be rebuilt.
func IndexedMasks(v *state.View, coordinator string, compacted uint64) (masks [][]byte, ok bool) {
	cleaned := cleanedThrough(v, coordinator, compacted)
	for _, f := range v.ForgottenStudents(nil) {
		if f.Erased == 0 || f.ModifyIndex <= cleaned {
			continue
		}
		lookup, ok := v.ErasureLookup(f.ID)
		if !ok {
			return nil, false
		}
		masks = append(masks, lookup.Masks...)
	}
	return masks, true
}

// serveCleanedDisk commits a coordinator's report that its disk is clean.
func (s *Service) serveCleanedDisk(r *http.Request, d wire.CleanedDisk) (wire.SubmitReply, error) {
	out, err := s.Commit(r.Context(), wire.CmdCleanedDisk, d)
	if err != nil {
		return wire.SubmitReply{}, err
	}
	return wire.SubmitReply{Index: out.Index}, nil
}
