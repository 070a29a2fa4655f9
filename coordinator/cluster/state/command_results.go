package state

import "cohort/coordinator/wire"

// Command results other than error codes.
const (
	ResultOK       = "ok"
	ResultRepeated = "repeated" // a duplicate request, which changed nothing
	ResultUnknown  = "unknown"
)

// keepResults is the maximum number of results other than ResultOK that are kept.
const keepResults = 4096

// results holds the results of the commands that this process has applied, for the Raft indexes from first to last.
// Only results other than ResultOK are stored in the map.
type results struct {
	first, last uint64
	other       map[uint64]string
	order       []uint64 // the map's keys, ascending
}

// record stores the result of the command at an index. Beyond keepResults, it drops the oldest stored result. It then
// moves r.first past that index, so that the dropped result is not mistaken for ResultOK.
func (r *results) record(index uint64, result string) {
	if r.other == nil { // the first command of this process
		r.first = index
		r.other = map[uint64]string{}
	}
	r.last = index
	if result == ResultOK {
		return
	}
	r.other[index] = result
	r.order = append(r.order, index)
	if len(r.order) > keepResults {
		oldest := r.order[0]
		r.first = oldest + 1
		delete(r.other, oldest)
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
func (a *appliedCommands) record(index uint64, result string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.results.record(index, result)
}

// Result returns the result of the command at an index: ResultOK, ResultRepeated, the error code with which it was
// rejected, or ResultUnknown. The result is unknown if this process does not remember it and the request table has no
// entry for requestID.
func (s *Store) Result(index uint64, requestID string) string {
	if result, ok := s.applied.resultAt(index); ok {
		return result
	}
	if requestID == "" {
		return ResultUnknown
	}
	stored := firstRecord[request](s.Read().txn, tableRequests, "id", requestID)
	if stored == nil || stored.Index != index {
		return ResultUnknown
	}
	return resultOf(stored.Outcome)
}

// resultAt returns the result of the command at an index. ok is false if this process does not remember it.
func (a *appliedCommands) resultAt(index uint64) (result string, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := &a.results
	if result, ok := r.other[index]; ok {
		return result, true
	}
	if r.other != nil && index >= r.first && index <= r.last {
		return ResultOK, true
	}
	return "", false
}
