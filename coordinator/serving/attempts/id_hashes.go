package attempts

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
)

const idHashBytes = 4

var idSeed = maphash.MakeSeed() //nolint:gochecknoglobals // constant within a process, which the hashes never leave

// idHashes is a list of hashed attempt IDs. It consists of bytes, because package bytes searches with vector instructions.
type idHashes []byte

func (h idHashes) count() uint64 { return uint64(len(h)) / idHashBytes }

// with appends the hash of an ID.
func (h idHashes) with(id string) idHashes {
	return binary.LittleEndian.AppendUint32(h, uint32(maphash.String(idSeed, id)))
}

// mayContain reports whether an ID may be at one of the positions [from, to). A collision, or a match that spans two hashes,
// is a false positive.
func (h idHashes) mayContain(id string, from, to uint64) bool {
	wanted := make(idHashes, 0, idHashBytes).with(id)
	return bytes.Contains(h[from*idHashBytes:to*idHashBytes], wanted)
}
