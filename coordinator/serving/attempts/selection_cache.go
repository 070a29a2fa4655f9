package attempts

import (
	"sync"

	"cohort/coordinator/serving/cachesize"
	"cohort/dataplane/support/lru"
)

// selectionCache keeps selections between requests, so that a request examines only the entries that are new.
type selectionCache = lru.Cache[selectionKey, cachedSelection]

type selectionKey struct {
	scope, student string
	lost           uint64 // history.Lost; part of the key, because writing off a lost segment shifts the positions
}

type cachedSelection struct {
	*sharedSelection
	bytes int64 // size at the time of caching
}

type sharedSelection struct {
	mu sync.Mutex // guards selection
	selection
}

func newSelectionCache(memory cachesize.Memory) *selectionCache {
	return lru.New(memory.Selections(), func(_ selectionKey, c cachedSelection) int64 { return c.bytes })
}

// setScope sets h.scope, and sets h.selected to the entries that the scope includes. It extends the student's cached
// selection, so usually only new entries are examined.
func (h *history) setScope(scope *Scope) error {
	h.scope = scope
	h.selected = selection{}
	if h.total() == 0 {
		return nil
	}

	key := selectionKey{scope: scope.Key(), student: h.Student, lost: h.Lost}
	cached := h.selections.GetOrPut(key, func() cachedSelection { return cachedSelection{sharedSelection: &sharedSelection{}} })
	cached.mu.Lock()
	defer cached.mu.Unlock()
	if err := h.extend(&cached.selection); err != nil {
		return err
	}
	h.selected = cached.selection
	h.selecting = &cached.mu

	size := int64(len(key.student) + cached.selection.bytes())
	if size != cached.bytes {
		h.selections.Put(key, cachedSelection{sharedSelection: cached.sharedSelection, bytes: size})
	}
	return nil
}

// extend brings a selection up to date with the history. The selection may already be further, because a concurrent request
// has read a newer history. extend starts from scratch if the two disagree, which happens if the index was replaced.
func (h *history) extend(s *selection) error {
	agrees, err := h.agreesWith(s)
	if err != nil {
		return err
	}
	if !agrees {
		*s = selection{ids: make(idHashes, 0, idHashBytes*(h.total()+chunkLength))}
	}
	from := min(s.scanned(), h.total())
	loaded, err := h.preload(h.total() - from)
	if err != nil {
		return err
	}
	return loaded.visit(from, h.total(), func(e *entry) { s.add(h.scope, e) })
}

// agreesWith compares the last entry that both the history and a selection have.
func (h *history) agreesWith(s *selection) (agrees bool, err error) {
	common := min(s.scanned(), h.total())
	if common == 0 {
		return false, nil
	}
	err = h.visit(common-1, common, func(e *entry) {
		hasSameID := e.ID != "" && s.ids.mayContain(e.ID, common-1, common)
		if common < s.scanned() {
			agrees = hasSameID && s.lastSeq > h.logEnd // the further entries are newer than the history, not erased or lost
		} else {
			agrees = e.Seq == s.lastSeq && (hasSameID || e.ID == "")
		}
	})
	return agrees, err
}
