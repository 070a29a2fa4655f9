package intern

// shortBytes is the length of the longest text that is a key of a shortTable.
const shortBytes = 7

// shortTable is a hash table with linear probing that holds short texts themselves, as most names of items and skills are. One
// is found with one access to memory, and not three.
type shortTable struct {
	slots []shortSlot // a power of two
	used  int
}

type shortSlot struct {
	key    uint64 // a 1, and the bytes of the text; 0: the slot is empty
	number uint32 // plus one
}

// find returns the slot of a text. Its number is 0 if the text is new.
func (t *shortTable) find(text string) *shortSlot {
	if 4*t.used >= 3*len(t.slots) {
		old := t.slots
		t.slots = make([]shortSlot, max(leastSlots, 2*len(old)))
		for _, slot := range old {
			if slot.key != 0 {
				*t.probe(slot.key) = slot
			}
		}
	}
	key := uint64(1)
	for k := range len(text) {
		key = key<<8 | uint64(text[k])
	}
	slot := t.probe(key)
	if slot.key == 0 {
		slot.key = key
		t.used++
	}
	return slot
}

// probe returns the slot that has a key, or else the empty one where it belongs.
func (t *shortTable) probe(key uint64) *shortSlot {
	mask := len(t.slots) - 1
	for at := int(hashInt(int64(key)) >> 33); ; at++ {
		if slot := &t.slots[at&mask]; slot.key == key || slot.key == 0 {
			return slot
		}
	}
}
