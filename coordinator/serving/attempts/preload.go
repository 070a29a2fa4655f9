package attempts

import (
	"sync"
	"weak"
)

// decodedEntries lets the steps of one request share all of a student's indexed entries. The pointer is weak, so that a
// request does not hold their memory while it waits.
type decodedEntries struct {
	mu  sync.Mutex // guards all
	all weak.Pointer[[]entry]
}

// preload prepares the reading of count entries. If that is a large part of the history, it returns a copy of the history that
// has all entries in memory. Otherwise it returns h.
func (h *history) preload(count uint64) (*history, error) {
	older := h.firstNewest()
	isLargePart := count > 4*chunkLength+uint64(len(h.tail)) && count > older/8
	if older == 0 || !isLargePart {
		return h, nil
	}

	h.decoded.mu.Lock()
	defer h.decoded.mu.Unlock()
	all := h.decoded.all.Value()
	if all == nil {
		entries, err := h.entries(0, h.indexedCount)
		if err != nil {
			return nil, err
		}
		all = &entries
		h.decoded.all = weak.Make(all)
	}
	loaded := *h
	loaded.newest = *all
	return &loaded, nil
}
