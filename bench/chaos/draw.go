package chaos

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// Time limits of a random schedule. The first event starts in the range [firstEvent, soon), when the job is certain to
// be training. No event starts after lastEvent, and all faults end no later than scheduleEnd.
const (
	firstEvent  = 500 * time.Millisecond
	soon        = 1500 * time.Millisecond
	lastEvent   = 6 * time.Second
	scheduleEnd = 12 * time.Second
	maxEvents   = 6
)

// DrawWorkers returns the initial number of workers for a seed.
func DrawWorkers(seed uint64) int {
	some := []int{1, 2, 2, 3, 3, 4, 4, 5, 8, 16}
	return some[rand.New(rand.NewPCG(seed, 0)).IntN(len(some))]
}

// Draw returns a random fault schedule that depends only on seed and workers. No node has two faults at once.
func Draw(seed uint64, workers int) Schedule {
	d := &drawer{rand.New(rand.NewPCG(seed, uint64(workers))), workers, map[string]time.Duration{}}
	var all Schedule
	latest := soon
	for range 1 + d.IntN(maxEvents) {
		if e, ok := d.event(latest); ok {
			all = append(all, e)
		}
		latest = lastEvent
	}
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return all
}

// DrawFlip returns an event that makes one of the workers compute wrongly until the job ends. The event is not
// combined with other faults, because audits miss a faulty worker that is lost before the next audit.
func DrawFlip(seed uint64, workers int) Event {
	d := &drawer{Rand: rand.New(rand.NewPCG(seed, 1))}
	return Event{At: d.between(0, firstEvent), Kind: Flip, Nodes: []string{WorkerID(d.IntN(workers))}, For: time.Hour}
}

type drawer struct {
	*rand.Rand
	workers   int
	faultEnds map[string]time.Duration // when each node's last fault ends
}

// event returns a random event that starts before the given time. It returns false if the chosen node is not free of
// faults by then.
func (d *drawer) event(latest time.Duration) (Event, bool) {
	kinds := []Kind{Kill, Kill, Pause, Pause, Drain, Join, Cut, Reset, Slow}
	e := Event{At: d.between(firstEvent, latest), Kind: kinds[d.IntN(len(kinds))], Nodes: []string{WorkerID(d.IntN(d.workers))}}
	switch e.Kind {
	case Join:
		e.Nodes[0] = WorkerID(d.workers + d.IntN(Spares))
		e.For = scheduleEnd // the worker never leaves
	case Kill:
		if d.IntN(4) == 0 {
			e.Nodes[0] = Leader
		}
		e.For = d.between(100*time.Millisecond, 2*time.Second)
	case Drain:
		e.For = d.between(100*time.Millisecond, 2*time.Second)
	case Pause: // half of the pauses outlast the worker's lease of 5 s
		e.For = d.between(100*time.Millisecond, 3*time.Second)
		if d.IntN(2) == 0 {
			e.For = d.between(5500*time.Millisecond, scheduleEnd-lastEvent)
		}
	default:
		e.For = d.between(100*time.Millisecond, scheduleEnd-lastEvent)
		if other := WorkerID(d.IntN(d.workers)); other != e.Nodes[0] && d.IntN(2) == 0 {
			e.From = []string{other}
		}
	}
	return e, d.reserveNode(e)
}

// reserveNode reserves the event's node for the duration of the event. It returns false if the node is not free.
func (d *drawer) reserveNode(e Event) bool {
	id := e.Nodes[0]
	if e.At < d.faultEnds[id] {
		return false
	}
	d.faultEnds[id] = e.At + e.For
	return true
}

// between returns a random duration in [low, high), in steps of 10 ms.
func (d *drawer) between(low, high time.Duration) time.Duration {
	const unit = 10 * time.Millisecond
	return low + time.Duration(d.Int64N(int64((high-low)/unit)))*unit
}
