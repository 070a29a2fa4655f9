package boltsum

import "iter"

// minPageSize divides every page size that bbolt uses.
const minPageSize = 4096

// Scan yields the key-value pairs of everything that looks like a leaf page in the content of a corrupt file. It needs
// neither the meta pages nor the branch pages.
//
// The pairs of all buckets come in no particular order. They include corrupt pairs, and the deleted pairs that remain
// in free pages, so the caller must verify each pair.
func Scan(content []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		for offset := 0; offset < len(content); offset += minPageSize {
			if !scanLeaf(content[offset:], yield) {
				return
			}
		}
	}
}

// scanLeaf yields the pairs of the leaf page at the start of data, including those of inline buckets. It skips elements
// that point beyond data. It returns false if yield does.
func scanLeaf(data []byte, yield func(key, value []byte) bool) bool {
	if len(data) < headerSize || uint16At(data, 8) != leafPage {
		return true
	}
	count := min(int(uint16At(data, 10)), (len(data)-headerSize)/elementSize)
	for k := range count {
		at := headerSize + k*elementSize
		keyStart := uint64(at) + uint32At(data, at+4)
		valueStart := keyStart + uint32At(data, at+8)
		end := valueStart + uint32At(data, at+12)
		if end > uint64(len(data)) {
			continue
		}
		value := data[valueStart:end]
		if !yield(data[keyStart:valueStart], value) {
			return false
		}
		isBucket := uint32At(data, at) == bucketFlag && len(value) > bucketHeaderSize
		if isBucket && !scanLeaf(value[bucketHeaderSize:], yield) {
			return false
		}
	}
	return true
}
