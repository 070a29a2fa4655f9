package attempts

import (
	"slices"
	"sort"
	"strings"
	"sync"

	"cohort/dataplane/support/lru"
)

// selection records which of a student's entries a scope includes. The rank of an entry is the number of included
// entries before it. A selection is append-only, so a shallow copy stays valid.
type selection struct {
	runs      []run    // runs of consecutive included entries, in order
	count     uint64   // number of included entries
	summary   progress // progress of the included entries
	disorders []uint64 // every value that summary.Disorder has had, in ascending order
	courses   []string // distinct courses of the included entries

	scanned uint64 // number of examined entries
	lastSeq uint64 // Seq of the last examined entry
}

// run is a sequence of consecutive included entries, given by the position and the rank of its first entry. Its length
// is the difference between its rank and the next run's.
type run struct{ position, rank uint64 }

// add examines the student's next entry, and includes it in the selection if it is in the scope.
func (s *selection) add(scope *Scope, e *entry) {
	position := s.scanned
	s.scanned = position + 1
	s.lastSeq = e.Seq
	if !scope.includesEntry(e) {
		return
	}
	if !s.continuesLastRun(position) {
		s.runs = append(s.runs, run{position: position, rank: s.count})
	}
	s.count++
	s.summary = s.summary.after(e)
	if s.summary.Disorder == e.Seq { // the entry is a late answer or a correction
		s.disorders = append(s.disorders, e.Seq)
	}
	if !slices.Contains(s.courses, e.course) {
		s.courses = append(s.courses, strings.Clone(e.course))
	}
}

// continuesLastRun reports whether the entry at a position directly follows the last included entry.
func (s *selection) continuesLastRun(position uint64) bool {
	if len(s.runs) == 0 {
		return false
	}
	last := s.runs[len(s.runs)-1]
	length := s.count - last.rank
	return position == last.position+length
}

// endOfRun returns the rank after the last entry of run k.
func (s *selection) endOfRun(k int) uint64 {
	if k+1 < len(s.runs) {
		return s.runs[k+1].rank
	}
	return s.count
}

// countBefore returns the number of included entries before a position.
func (s *selection) countBefore(position uint64) uint64 {
	// Find the last run that starts at or before the position.
	k := sort.Search(len(s.runs), func(k int) bool { return s.runs[k].position > position }) - 1
	if k < 0 {
		return 0
	}
	offsetInRun := position - s.runs[k].position
	return min(s.runs[k].rank+offsetInRun, s.endOfRun(k)) // the position may be in the gap after the run
}

// disorderUpTo returns the value that s.summary.Disorder had after the entries up to seq.
func (s *selection) disorderUpTo(seq uint64) uint64 {
	firstLater := sort.Search(len(s.disorders), func(k int) bool { return s.disorders[k] > seq })
	if firstLater == 0 {
		return 0
	}
	return s.disorders[firstLater-1]
}

// selectedEntries returns the entries in the scope with from ≤ rank < to.
func (h *history) selectedEntries(from, to uint64) ([]entry, error) {
	return collectSelected(h, from, to, func(e entry) entry { return e })
}

// collectSelected applies convert to each entry in the scope with from ≤ rank < to, and returns the results.
func collectSelected[T any](h *history, from, to uint64, convert func(entry) T) ([]T, error) {
	s := &h.selected
	if from > to || to > s.count {
		return nil, missingAttemptsError(from, to)
	}
	results := make([]T, 0, to-from)
	add := func(e entry) { results = append(results, convert(e)) }

	// Visit one run after another, starting with the run that contains the rank from.
	k := sort.Search(len(s.runs), func(k int) bool { return s.runs[k].rank > from }) - 1
	for from < to {
		end := min(to, s.endOfRun(k))
		offset := s.runs[k].position - s.runs[k].rank // converts this run's ranks to positions
		if err := h.visit(from+offset, end+offset, add); err != nil {
			return nil, err
		}
		from = end
		k++
	}
	return results, nil
}

// selectionBytes is the capacity of the selection cache. A typical selection takes 400 bytes.
const selectionBytes = 128 << 20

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

func newSelectionCache() *selectionCache {
	return lru.New(selectionBytes, func(_ selectionKey, c cachedSelection) int64 { return c.bytes })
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
	cached := h.selections.Get(key)
	if cached.sharedSelection == nil {
		cached.sharedSelection = &sharedSelection{}
	}
	cached.mu.Lock()
	defer cached.mu.Unlock()
	if err := h.extend(&cached.selection); err != nil {
		return err
	}
	h.selected = cached.selection

	// Insert a new selection into the cache, or update the size of a selection that has grown.
	const fixedBytes, runBytes, seqBytes = 320, 16, 8
	size := int64(fixedBytes + len(key.student) + runBytes*cap(cached.runs) + seqBytes*cap(cached.disorders))
	if size != cached.bytes {
		h.selections.Put(key, cachedSelection{sharedSelection: cached.sharedSelection, bytes: size})
	}
	return nil
}

// extend brings a selection up to date with the history. It starts from scratch if the selection does not describe a
// prefix of the history. That happens if a concurrent request has read a newer history, or if the index was replaced.
func (h *history) extend(s *selection) error {
	isPrefix := false
	if s.scanned > 0 && s.scanned <= h.total() {
		compareLastScanned := func(e entry) { isPrefix = e.Seq == s.lastSeq }
		if err := h.visit(s.scanned-1, s.scanned, compareLastScanned); err != nil {
			return err
		}
	}
	if !isPrefix {
		*s = selection{}
	}
	return h.visit(s.scanned, h.total(), func(e entry) { s.add(h.scope, &e) })
}
