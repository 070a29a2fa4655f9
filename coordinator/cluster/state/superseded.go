package state

import (
	"encoding/json"
	"sync"
)

// keepSuperseded is the minimum number of superseded blobs that a process remembers.
const keepSuperseded = 8192

// superseded remembers the blobs that replaced records referred to. It is not part of the replicated state.
type superseded struct {
	mu           sync.Mutex
	newer, older map[string]bool
}

func (s *superseded) add(hashes []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, hash := range hashes {
		if s.newer == nil || len(s.newer) == keepSuperseded {
			s.newer, s.older = map[string]bool{}, s.newer
		}
		s.newer[hash] = true
	}
}

// WasSuperseded reports whether this process has recently replaced or deleted a record of item statistics or of a journal
// segment that referred to a blob. Such a blob is not an upload that waits for its job. Other records may still need it.
func (s *Store) WasSuperseded(hash string) bool {
	s.superseded.mu.Lock()
	defer s.superseded.mu.Unlock()
	return s.superseded.newer[hash] || s.superseded.older[hash]
}

// supersede notes the blobs that a record refers to, before it is replaced or deleted.
func (t *tx) supersede(record any) {
	if text, err := json.Marshal(record); err == nil {
		for _, hash := range hashInText.FindAll(text, -1) {
			t.superseded = append(t.superseded, string(hash))
		}
	}
}
