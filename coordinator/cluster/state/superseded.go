package state

import (
	"encoding/json"
	"sync"
)

// keepSuperseded is the minimum number of superseded blobs that a process remembers.
const keepSuperseded = 8192

// superseded remembers the blobs that were referenced by recently replaced records. It is not part of the replicated
// state.
type superseded struct {
	mu           sync.Mutex
	newer, older map[string]bool
}

// add remembers hashes in the newer of two generations. When that generation is full, it replaces the older generation,
// which bounds the memory.
func (s *superseded) add(hashes []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, hash := range hashes {
		if s.newer == nil || len(s.newer) == keepSuperseded {
			s.older = s.newer // drops the previous older generation
			s.newer = map[string]bool{}
		}
		s.newer[hash] = true
	}
}

// WasSuperseded reports whether a blob was referenced by an item statistics record or journal segment that this process
// recently replaced or deleted. Such a blob cannot be a fresh upload whose job has yet to be submitted. Other records
// may still refer to it.
func (s *Store) WasSuperseded(hash string) bool {
	s.superseded.mu.Lock()
	defer s.superseded.mu.Unlock()
	return s.superseded.newer[hash] || s.superseded.older[hash]
}

// supersede records the blobs that a record refers to. Call it before the record is replaced or deleted.
func (t *tx) supersede(record any) {
	if text, err := json.Marshal(record); err == nil {
		for _, hash := range hashInText.FindAll(text, -1) {
			t.superseded = append(t.superseded, string(hash))
		}
	}
}
