package attempts

import (
	"slices"
	"sort"
	"strings"
)

// selection records which of a student's entries a scope includes. The rank of an entry is the number of included
// entries before it. A selection is append-only, so a shallow copy stays valid.
type selection struct {
	runs      []run    // runs of consecutive included entries, in order
	count     uint64   // number of included entries
	summary   progress // progress of the included entries
	disorders []uint64 // every value that summary.Disorder has had, in ascending order
	courses   []string // distinct courses of the included entries

	// order is the time order up to the last of the disorders. It is empty until a request needs it, and is guarded by
	// history.selecting.
	order *timeOrder

	ids     idHashes // of each examined entry, including the entries outside the scope
	lastSeq uint64   // Seq of the last examined entry
}

// scanned returns the number of examined entries.
func (s *selection) scanned() uint64 { return s.ids.count() }

// rulesOut reports whether it is certain that none of the student's first count entries has the given ID.
func (s *selection) rulesOut(id string, count uint64) bool {
	return count <= s.scanned() && !s.ids.mayContain(id, 0, count)
}

// bytes returns the approximate memory usage.
func (s *selection) bytes() int {
	const fixedBytes, runBytes, seqBytes = 320, 16, 8
	entryBytes := idHashBytes
	if s.order != nil {
		entryBytes += 8
	}
	return fixedBytes + runBytes*cap(s.runs) + seqBytes*cap(s.disorders) + entryBytes*cap(s.ids)/idHashBytes
}

// run is a sequence of consecutive included entries, given by the position and the rank of its first entry. Its length
// is the difference between its rank and the next run's.
type run struct{ position, rank uint64 }

// add examines the student's next entry, and includes it in the selection if it is in the scope.
func (s *selection) add(scope *Scope, e *entry) {
	position := s.scanned()
	s.ids = s.ids.with(e.ID)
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
		s.order = &timeOrder{}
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

// visitSelected calls do for each entry in the scope with from ≤ rank < to. See history.visit.
func (h *history) visitSelected(from, to uint64, do func(*entry)) error {
	s := &h.selected
	if from > to || to > s.count {
		return missingAttemptsError(from, to)
	}

	// Visit one run after another, starting with the run that contains the rank from.
	k := sort.Search(len(s.runs), func(k int) bool { return s.runs[k].rank > from }) - 1
	for from < to {
		end := min(to, s.endOfRun(k))
		offset := s.runs[k].position - s.runs[k].rank // converts this run's ranks to positions
		if err := h.visit(from+offset, end+offset, do); err != nil {
			return err
		}
		from = end
		k++
	}
	return nil
}

// rankOf returns the number of entries in the scope whose Seq is lower than seq.
func (h *history) rankOf(seq uint64) (uint64, error) {
	position, err := h.position(seq)
	return h.selected.countBefore(min(position, h.total())), err
}
