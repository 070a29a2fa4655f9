package retention

import "context"

// removeOldCheckpoints deletes checkpoints from this coordinator's own store when the state no
// longer refers to them, until ctx ends. A checkpoint that it misses, because of a restart for example, only takes disk space.
func (s *Service) removeOldCheckpoints(ctx context.Context) {
	for {
		changed := s.State.Changed()
		for _, hash := range s.State.Garbage() {
			if err := s.RemoveBlob(hash); err != nil {
				s.Log.Warn("an old checkpoint could not be removed", "error", err)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
