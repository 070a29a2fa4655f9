package rekt

import (
	"maps"
	"slices"
	"sync"
)

const (
	// itemHashBits gives an itemCache two buckets for each answer of a full memory.
	itemHashBits = 11
	// carriedSteps is the number of LSTM steps from which an item's state is stored instead of recomputed.
	carriedSteps = 4
)

// itemMemory is the state of an item's LSTM. It may lack the latest answers on the item.
type itemMemory struct {
	last  int // position of the last answer that cell includes
	steps int // number of answers that cell includes and Memory.carried does not
	cell  cell
}

// itemCache holds the states of the repeated items that were asked, and a hash index of Memory.Answers by item.
type itemCache struct {
	states map[int64]*itemMemory
	// An answer's number is its index plus 1, and 0 means no answer.
	latest   [1 << itemHashBits]int32 // by bucket, the number of the last answer
	previous []int32                  // by answer, the number of the previous answer in its bucket
}

var itemCaches = sync.Pool{ //nolint:gochecknoglobals // holds only empty caches
	New: func() any { return &itemCache{states: map[int64]*itemMemory{}} },
}

// KeepItems makes m index its answers and cache the state of each item that is asked, until ForgetItems is called. Otherwise that
// state is recomputed from the answers each time, which takes quadratic time for many answers on one item.
func (m *Memory) KeepItems() {
	if m.items == nil {
		m.items = itemCaches.Get().(*itemCache)
	}
}

// ForgetItems drops the cache that KeepItems enabled.
func (m *Memory) ForgetItems() {
	if m.items != nil {
		m.items.clear()
		itemCaches.Put(m.items)
		m.items = nil
	}
}

func (c *itemCache) clear() {
	clear(c.states)
	clear(c.latest[:])
	c.previous = c.previous[:0]
}

// bucket returns an item's entry of c.latest, by Fibonacci hashing.
func (c *itemCache) bucket(item int64) *int32 {
	return &c.latest[uint64(item)*0x9e3779b97f4a7c15>>(64-itemHashBits)]
}

// index adds the answers that c has not indexed yet.
func (c *itemCache) index(answers []Answer) {
	previous := c.previous
	for k := len(previous); k < len(answers); k++ {
		latest := c.bucket(answers[k].Item)
		previous = append(previous, *latest)
		*latest = int32(k + 1)
	}
	c.previous = previous
}

// lastAnswerOn returns the index in m.Answers of the last answer on an item, or -1. m must keep items.
func (m *Memory) lastAnswerOn(id int64) int {
	m.items.index(m.Answers)
	return m.searchBucket(id, *m.items.bucket(id))
}

// searchBucket returns the index of the last answer on an item up to the given number, or -1. See itemCache.
func (m *Memory) searchBucket(id int64, number int32) int {
	for number > 0 && m.Answers[number-1].Item != id {
		number = m.items.previous[number-1]
	}
	return int(number) - 1
}

// itemState returns the current state of an item's LSTM, or nil if m has no answer on the item.
func (l *Lane) itemState(m *Memory, id int64) *itemMemory {
	if m.items == nil {
		return l.uncachedItemState(*m, id)
	}
	last := m.lastAnswerOn(id)
	if last < 0 {
		return nil
	}
	of := m.cachedItem(id)
	l.repeats = l.repeats[:0]
	for k := last; k >= 0 && m.removed+k > of.last; k = m.searchBucket(id, m.items.previous[k]) {
		l.repeats = append(l.repeats, k)
	}
	for _, k := range slices.Backward(l.repeats) {
		l.step(m, item, m.Answers[k], &of.cell)
	}
	of.last = m.removed + last
	of.steps += len(l.repeats)
	return of
}

// uncachedItemState is itemState for a memory that does not keep items. It takes a copy, because other lanes may read the memory.
func (l *Lane) uncachedItemState(m Memory, id int64) *itemMemory {
	if !slices.ContainsFunc(m.Answers, func(a Answer) bool { return a.Item == id }) {
		return nil
	}
	m.KeepItems()
	defer m.ForgetItems()
	return l.itemState(&m, id)
}

// cachedItem returns an item's entry in the cache. A new entry starts from the carried state, if there is one.
func (m *Memory) cachedItem(id int64) *itemMemory {
	of := m.items.states[id]
	if of != nil {
		return of
	}
	of = &itemMemory{last: -1}
	if carried := m.carried[id]; carried != nil {
		*of = *carried
	}
	m.items.states[id] = of
	return of
}

// share returns an immutable copy of a cached state, for Memory.carried.
func (of *itemMemory) share() *itemMemory {
	of.cell.generation = noGeneration
	of.steps = 0
	return new(*of)
}

// carryFrequentItems stores the cached states that took many steps. The cost of a question then does not grow with the number of
// answers on its item.
func (m *Memory) carryFrequentItems() {
	if m.items == nil {
		return
	}
	var carried map[int64]*itemMemory
	for id, of := range m.items.states {
		if of.steps < carriedSteps {
			continue
		}
		if carried == nil {
			carried = make(map[int64]*itemMemory, len(m.carried)+1)
			maps.Copy(carried, m.carried)
			m.carried = carried
		}
		carried[id] = of.share()
	}
}
