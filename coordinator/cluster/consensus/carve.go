package consensus

import (
	"bytes"
	"iter"

	"cohort/dataplane/atrest"
)

const (
	indexKeySize = 8
	// paddingSize is the number of consecutive zeros that mark the unused end of a page.
	paddingSize = 8
	// maxFinalZeros is the number of zeros at the end of an encrypted entry that carveEntries allows for.
	maxFinalZeros = 3
)

// carveEntries yields the keys and values of everything that looks like a log entry in the content of a corrupt file.
// A page with large entries spans several blocks, and only its first block says where the entries are. If that block is
// lost, boltsum.Scan misses the entries in the other blocks. The caller must verify each pair.
//
// bbolt stores each value directly after its key. A value therefore ends at the next key, or at the zeros that fill the
// rest of the page.
func carveEntries(content []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		for start := findEntry(content, indexKeySize); start < len(content); {
			next := findEntry(content, start+indexKeySize)
			limit := next
			if next < len(content) {
				limit -= indexKeySize
			}
			for _, value := range possibleValues(content[start:limit]) {
				if !yield(content[start-indexKeySize:start], value) {
					return
				}
			}
			start = next
		}
	}
}

// findEntry returns the first offset, at or after from, at which a stored entry may begin, or the length of content.
func findEntry(content []byte, from int) int {
	for offset := from; offset < len(content); offset++ {
		if rest := content[offset:]; bytes.HasPrefix(rest, []byte(checkedStart)) || atrest.IsEncrypted(rest) {
			return offset
		}
	}
	return len(content)
}

// possibleValues returns the prefixes of data that may be the value at its start.
func possibleValues(data []byte) (values [][]byte) {
	end := bytes.Index(data, make([]byte, paddingSize))
	if end < 0 {
		return [][]byte{data}
	}
	for zeros := range maxFinalZeros + 1 {
		values = append(values, data[:end+zeros])
	}
	return values
}
