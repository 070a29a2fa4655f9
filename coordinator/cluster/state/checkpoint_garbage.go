package state

// maxGarbage limits the garbage list on replicas that never call Garbage.
const maxGarbage = 10_000

// addGarbage stores the hashes of dropped checkpoints until the next call of Garbage. It discards the hashes if the
// list already has maxGarbage entries.
func (s *Store) addGarbage(hashes []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.garbage) < maxGarbage {
		s.garbage = append(s.garbage, hashes...)
	}
}

// Garbage returns the hashes of the checkpoints that were dropped since the last call. Their blobs are safe to delete,
// because checkpoints differ in content and therefore never share a blob.
func (s *Store) Garbage() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	hashes := s.garbage
	s.garbage = nil
	return hashes
}
