package state

import "cohort/coordinator/wire"

// Results of commands, besides the codes of errors.
const (
	ResultOK       = "ok"
	ResultRepeated = "repeated" // the request was sent again: nothing changed
	ResultUnknown  = "unknown"
)

// keepResults is how many results that are not ResultOK are remembered.
const keepResults = 4096

// results remembers the results of the commands that this process has applied. All from index
// first on that are not in other are ResultOK.
type results struct {
	first, last uint64
	other       map[uint64]string
	order       []uint64 // the keys of other, ascending
}

func (r *results) record(index uint64, result string) {
	if r.other == nil {
		r.first, r.other = index, map[uint64]string{}
	}
	if r.last = index; result == ResultOK {
		return
	}
	r.other[index], r.order = result, append(r.order, index)
	if len(r.order) > keepResults {
		r.first = r.order[0] + 1
		delete(r.other, r.order[0])
		r.order = r.order[1:]
	}
}

func resultOf(out wire.Outcome) string {
	if out.Code == wire.OK {
		return ResultOK
	}
	return string(out.Code)
}

// record remembers the result of the command at an index.
func (a *applied) record(index uint64, result string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.results.record(index, result)
}

// Result returns the result of the command at an index: ResultOK, ResultRepeated, the code of the
// error with which it was refused, or ResultUnknown. The latter is for commands that were applied
// before this process began and had no request id, or a forgotten one.
func (s *Store) Result(index uint64, requestID string) string {
	s.applied.mu.Lock()
	r := &s.applied.results
	result, ok := r.other[index]
	known := r.other != nil && index >= r.first && index <= r.last
	s.applied.mu.Unlock()
	switch {
	case ok:
		return result
	case known:
		return ResultOK
	case requestID == "":
		return ResultUnknown
	}
	txn := s.Read().txn
	if q := firstRecord[request](txn, tableRequests, "id", requestID); q != nil && q.Index == index {
		return resultOf(q.Outcome)
	}
	return ResultUnknown
}
