package rekt

import "unsafe"

// maxInputCacheBytes limits the size of an inputCache. At the default hidden size, it holds all terms of 1,300 items.
const maxInputCacheBytes = 4 << 20

// inputCache holds recent input terms of the LSTMs, which depend on the answer but not on the student. Each key has one
// possible slot, so a miss costs no more than computing the term without a cache.
type inputCache struct {
	keys  []inputKey
	terms rows // [len(keys)][4H]
}

// inputKey holds everything that an input term depends on. The zero value marks an empty slot.
type inputKey struct {
	skill, item int64
	variant     int // from 1: the stream and the outcome
}

// inputVariants is the number of values of inputKey.variant.
const inputVariants = 2 * streams

func inputKeyOf(stream int, a Answer) inputKey {
	key := inputKey{skill: a.Skill, item: max(a.Item, 0), variant: 1 + stream}
	if a.Right {
		key.variant += streams
	}
	return key
}

// CacheInputs makes the lane faster when it adds many answers, at the cost of up to 4 MiB. It does not affect the predictions.
func (l *Lane) CacheInputs() {
	shape := l.p.e.shape
	width := 4 * shape.Hidden
	slots := min((shape.Skills+shape.Items)*inputVariants, maxInputCacheBytes/(4*width))
	l.inputs = &inputCache{keys: make([]inputKey, slots), terms: rows{width: width}}
	l.inputs.terms.grow(slots)
}

// claim returns the slot of a key, and whether it already holds the key's term. If not, the caller must fill it.
func (c *inputCache) claim(key inputKey) (term []float32, found bool) {
	question := key.item // an item usually has one skill, so consecutive items get consecutive slots
	if question == 0 {
		question = ^key.skill
	}
	slot := int((uint64(question)*inputVariants + uint64(key.variant)) % uint64(len(c.keys)))
	found = c.keys[slot] == key
	c.keys[slot] = key
	return c.terms.at(slot), found
}

// inputTerm returns the bias of a stream's LSTM plus the product of its input weights with the answer's embedding. The result
// is valid until the lane's next step.
func (l *Lane) inputTerm(stream int, a Answer) []float32 {
	term := l.gates
	if l.inputs != nil {
		cached, found := l.inputs.claim(inputKeyOf(stream, a))
		if found {
			return cached
		}
		term = cached
	}
	t := l.t
	w := &l.p.e.w
	h := l.p.e.shape.Hidden
	outcome := w.params.a
	if a.Right {
		outcome = outcome[h:]
	}
	x := l.x.at(0)
	t.sum(x, l.p.skillRow(a.Skill), l.p.itemRow(a.Item))
	t.sum(x, x, outcome)
	t.starts = append(t.starts[:0], unsafe.Pointer(&w.params.lstm[stream][2*h*4*h]))
	t.multiply(1, l.x, w.lstm[stream].x, t.starts, rows{4 * h, term})
	return term
}
