// Package intern interns values, assigning them sequential IDs in order of first occurrence. It is
// designed for tables with millions of values. It uses a quarter of the memory of a map and
// contains no pointers for the garbage collector to scan.
package intern

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"
	"unsafe"
)

// slots is a hash table with linear probing, whose length is a power of two. The low bits of a slot (see mask) hold a
// value's number plus one. The high bits hold part of the value's hash, so that a probe can skip most other values
// without comparing them. An empty slot is 0.
type slots []uint32

const minSlots = 16

func (s slots) mask() uint32 { return uint32(len(s) - 1) }

// isFull reports whether a table with n values must grow before the next insertion.
func (s slots) isFull(n int) bool { return 4*n >= 3*len(s) }

// newSlots returns an empty table with room for n values.
func newSlots(n int) slots { return make(slots, max(minSlots, 1<<bits.Len(uint(n+n/3)))) }

// grown returns a rehashed table with room for more than n values. hashOf returns the hash of the value with a given
// number, or false to leave that value out (Texts keeps short strings in a shortTable).
func (s slots) grown(n int, hashOf func(number uint32) (uint64, bool)) slots {
	s = newSlots(n + n/8)
	mask := s.mask()
	for number := range uint32(n) {
		hash, ok := hashOf(number)
		if !ok {
			continue
		}
		at := uint32(hash>>32) & mask
		for s[at] != 0 {
			at = (at + 1) & mask
		}
		s[at] = uint32(hash)&^mask | (number + 1)
	}
	return s
}

// prefetch loads the first slot of each hash into the CPU cache. No branch depends on the loads, so their cache misses
// overlap. It appends one meaningless value per hash to numbers, for the caller to overwrite.
func (s slots) prefetch(numbers []uint32, hashes []uint64) []uint32 {
	from := len(numbers)
	numbers = slices.Grow(numbers, len(hashes))[:from+len(hashes)]
	if len(s) > 0 {
		for k, hash := range hashes {
			numbers[from+k] = s[uint32(hash>>32)&s.mask()]
		}
	}
	return numbers
}

// seed is random, so that the author of a log cannot choose colliding values. The assigned numbers do not depend on it.
var seed = maphash.MakeSeed() //nolint:gochecknoglobals // made once, then only read

// lengthBytes is the size of the length prefix of each text.
const lengthBytes = 4

// Texts assigns sequential numbers to strings. The zero value is an empty table. Concurrent reads are safe as long as
// the table is not modified.
type Texts struct {
	slots  slots // index of the texts that are longer than shortBytes
	short  shortTable
	data   []byte // see Bytes
	starts []int  // offset of each text in data, after its length prefix
}

// SizedTexts returns an empty table with room for n texts of the given length.
func SizedTexts(n, length int) Texts {
	return Texts{slots: newSlots(n), data: make([]byte, 0, n*(lengthBytes+length)), starts: make([]int, 0, n)}
}

// Len returns the number of texts.
func (t *Texts) Len() int { return len(t.starts) }

// Add returns a text's number, starting at 0. A new text is copied into the table.
func (t *Texts) Add(text string) (number uint32, isNew bool) {
	if len(text) <= shortBytes {
		key := shortKey(text)
		number, known := t.short.find(key)
		if !known {
			number = t.append(text)
			t.short.insert(key, number)
		}
		return number, !known
	}
	return t.addLong(text, maphash.String(seed, text))
}

// AddAll calls Add for each of the texts, and appends their numbers to numbers. For a large table, it is faster than
// separate calls.
func (t *Texts) AddAll(numbers []uint32, texts []string) []uint32 {
	var hashes [256]uint64
	for chunk := range slices.Chunk(texts, len(hashes)) {
		for k, text := range chunk {
			if len(text) > shortBytes {
				hashes[k] = maphash.String(seed, text)
			}
		}
		from := len(numbers)
		numbers = t.slots.prefetch(numbers, hashes[:len(chunk)])
		for k, text := range chunk {
			if len(text) > shortBytes {
				numbers[from+k], _ = t.addLong(text, hashes[k])
			} else {
				numbers[from+k], _ = t.Add(text)
			}
		}
	}
	return numbers
}

// addLong is Add for a text of more than shortBytes bytes.
func (t *Texts) addLong(text string, hash uint64) (number uint32, isNew bool) {
	if t.slots.isFull(t.Len()) {
		t.slots = t.slots.grown(t.Len(), func(number uint32) (uint64, bool) {
			text := t.Text(number)
			return maphash.String(seed, text), len(text) > shortBytes
		})
	}
	mask := t.slots.mask()
	at := uint32(hash>>32) & mask
	tag := uint32(hash) &^ mask
	for ; t.slots[at] != 0; at = (at + 1) & mask {
		if slot := t.slots[at]; slot&^mask == tag && t.Text(slot&mask-1) == text {
			return slot&mask - 1, false
		}
	}
	number = t.append(text)
	t.slots[at] = tag | (number + 1)
	return number, true
}

// Has reports whether the table contains a text. Like Add, it is not safe for concurrent use.
func (t *Texts) Has(text string) bool {
	if len(text) <= shortBytes {
		_, known := t.short.find(shortKey(text))
		return known
	}
	if len(t.slots) == 0 {
		return false
	}
	mask := t.slots.mask()
	for at := uint32(maphash.String(seed, text)>>32) & mask; t.slots[at] != 0; at = (at + 1) & mask {
		if t.Text(t.slots[at]&mask-1) == text {
			return true
		}
	}
	return false
}

// append stores a new text, and returns its number.
func (t *Texts) append(text string) uint32 {
	t.data = binary.LittleEndian.AppendUint32(t.data, uint32(len(text)))
	t.starts = append(t.starts, len(t.data))
	t.data = append(t.data, text...)
	return uint32(t.Len() - 1)
}

// Text returns the text with the given number. The result shares the table's memory, and must not be used after Reset.
func (t *Texts) Text(number uint32) string {
	from := t.starts[number]
	text := t.data[from : from+int(binary.LittleEndian.Uint32(t.data[from-lengthBytes:]))]
	return unsafe.String(unsafe.SliceData(text), len(text))
}

// All returns all texts in order of their numbers. Like Text, it shares the table's memory.
func (t *Texts) All() (all []string) {
	for number := range uint32(t.Len()) {
		all = append(all, t.Text(number))
	}
	return all
}

// Bytes returns all texts in order of their numbers, each prefixed with its length as a little-endian uint32. The
// caller must not modify the result.
func (t *Texts) Bytes() []byte { return t.data }

// Reset empties the table, and keeps its memory.
func (t *Texts) Reset() {
	clear(t.slots)
	clear(t.short.slots)
	t.data = t.data[:0]
	t.starts = t.starts[:0]
	t.short = shortTable{slots: t.short.slots}
}

// Ints assigns sequential numbers to integers. The zero value is an empty table.
type Ints struct {
	slots slots
	data  []byte // see Bytes
}

const intBytes = 8

// SizedInts returns an empty table with room for n integers.
func SizedInts(n int) Ints { return Ints{slots: newSlots(n), data: make([]byte, 0, n*intBytes)} }

// Len returns the number of integers.
func (t *Ints) Len() int { return len(t.data) / intBytes }

// Add returns an integer's number, starting at 0, and adds the integer if it is new.
func (t *Ints) Add(v int64) uint32 {
	if t.slots.isFull(t.Len()) {
		t.slots = t.slots.grown(t.Len(), func(number uint32) (uint64, bool) { return hashInt(t.Int(number)), true })
	}
	hash := hashInt(v)
	mask := t.slots.mask()
	at := uint32(hash>>32) & mask
	tag := uint32(hash) &^ mask
	for ; t.slots[at] != 0; at = (at + 1) & mask {
		if slot := t.slots[at]; slot&^mask == tag && t.Int(slot&mask-1) == v {
			return slot&mask - 1
		}
	}
	number := t.AddUnique(v)
	t.slots[at] = tag | (number + 1)
	return number
}

// AddUnique is like Add for an integer that is added only once. It needs no lookup.
func (t *Ints) AddUnique(v int64) uint32 {
	t.data = binary.LittleEndian.AppendUint64(t.data, uint64(v))
	return uint32(t.Len() - 1)
}

// AddAll calls Add for each of the values, and appends the results to numbers. For a large table, it is faster than
// separate calls.
func (t *Ints) AddAll(numbers []uint32, values []int64) []uint32 {
	var hashes [256]uint64
	for chunk := range slices.Chunk(values, len(hashes)) {
		for k, v := range chunk {
			hashes[k] = hashInt(v)
		}
		from := len(numbers)
		numbers = t.slots.prefetch(numbers, hashes[:len(chunk)])
		for k, v := range chunk {
			numbers[from+k] = t.Add(v)
		}
	}
	return numbers
}

// intSeed seeds hashInt, which replaces maphash because it takes only a few instructions. That lets the CPU overlap
// several lookups.
var intSeed = maphash.String(seed, "") //nolint:gochecknoglobals // made once, then only read

func hashInt(v int64) uint64 {
	const odd = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio
	hash := (uint64(v) ^ intSeed) * odd
	hash = (hash ^ hash>>32) * odd
	return hash ^ hash>>29
}

// Int returns the integer with the given number.
func (t *Ints) Int(number uint32) int64 {
	return int64(binary.LittleEndian.Uint64(t.data[int(number)*intBytes:]))
}

// Bytes returns all integers in order of their numbers, as little-endian int64 values. The caller must not modify the
// result.
func (t *Ints) Bytes() []byte { return t.data }

// Reset empties the table, and keeps its memory.
func (t *Ints) Reset() {
	clear(t.slots)
	t.data = t.data[:0]
}
