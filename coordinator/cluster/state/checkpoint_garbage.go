package state

// mostGarbage bounds the list on replicas where nobody calls Garbage.
const mostGarbage = 10_000

// addGarbage remembers the hashes of dropped checkpoints for Garbage.
func (s *Store) addGarbage(hashes []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.garbage) < mostGarbage {
		s.garbage = append(s.garbage, hashes...)
	}
}

// Garbage returns the hashes of the checkpoints that have been dropped since the last call.
// Their blobs can be deleted: no other blob has the same content.
func (s *Store) Garbage() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	hashes := s.garbage
	s.garbage = nil
	return hashes
}
