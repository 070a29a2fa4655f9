package scores

import (
	"bufio"
	"bytes"
	"encoding/binary"

	"cohort/dataplane"
)

// Omit removes the records of erased students from a part, in place, and returns the shortened part. The other records keep their
// bytes. ok is false if the part is corrupt.
func Omit(part []byte, erased dataplane.Forgotten) (remaining []byte, ok bool) {
	h, err := readHeader(bufio.NewReader(bytes.NewReader(part)))
	if err != nil {
		return nil, false
	}
	remaining = part[:bytes.IndexByte(part, '\n')+1]
	for rest := part[len(remaining):]; len(rest) > 0; {
		size, prefix := binary.Varint(rest)
		if prefix <= 0 || size < 0 || size > int64(len(rest)-prefix) {
			return nil, false
		}
		end := prefix + int(size)
		record := decoder{rest: rest[prefix:end]}
		student := record.text()
		if record.corrupt {
			return nil, false
		}
		if erased.FindMasked(h.Mask, student) == "" {
			remaining = append(remaining, rest[:end]...)
		}
		rest = rest[end:]
	}
	return remaining, true
}
