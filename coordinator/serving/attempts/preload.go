package attempts

import (
	"sync"
	"weak"
)

// sharedList lets the steps of one request share a long list. The pointer is weak, so that a request does not hold the list's
// memory while it waits.
type sharedList[T any] struct {
	mu   sync.Mutex // guards list
	list weak.Pointer[[]T]
}

// get returns the list, and calls read if the list is not in memory.
func (s *sharedList[T]) get(read func() ([]T, error)) ([]T, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if list := s.list.Value(); list != nil {
		return *list, nil
	}
	list, err := read()
	if err == nil {
		s.list = weak.Make(&list)
	}
	return list, err
}

// minShared is the length up to which a list is cheap to read again.
const minShared = 4 * chunkLength

// preload prepares the reading of count entries. If that is a large part of the history, it returns a copy of the history that
// has all entries in memory. Otherwise it returns h.
func (h *history) preload(count uint64) (*history, error) {
	older := h.firstNewest()
	isLargePart := count > minShared+uint64(len(h.tail)) && count > older/8
	if older == 0 || !isLargePart {
		return h, nil
	}
	all, err := h.decoded.get(func() ([]entry, error) { return h.entries(0, h.indexedCount) })
	if err != nil {
		return nil, err
	}
	loaded := *h
	loaded.newest = all
	return &loaded, nil
}
