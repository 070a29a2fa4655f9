package attempts

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"sort"
	"strings"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/boltsum"
)

// chunkLayout is the index file's layout. It stores each student's entries in chunks, keyed by the student's masked ID (mask).
// See DESIGN.md.
type chunkLayout struct {
	cipher *indexCipher
	key    []byte // key for the student masks
	// isProvisional is true if key is random, because the cluster had no audit key when the file was created.
	isProvisional bool
}

// The buckets of chunkLayout. In an encrypted file, the chunks are encrypted, but the fingerprints are not.
const (
	bucketHeads  = "heads"  // key: mask; value: student ID, a zero byte, and the student's newest chunk, which is never empty
	bucketChunks = "chunks" // key: mask and chunk number; value: a fingerprint of each entry's ID, followed by the full chunk
)

const (
	fingerprintSize  = 3
	fingerprintsSize = chunkLength * fingerprintSize
)

// typicalEntryBytes is a low estimate of the size of an entry whose ID is a UUID. It only sizes allocations.
const typicalEntryBytes = 32

// errOtherMaskKey means that the index cannot look up masks that were computed with the given key.
var errOtherMaskKey = errors.New("the attempt index does not use the cluster's current key for masked student ids")

// chunkKey returns the key in bucketChunks of a student's full chunk with the given number.
func chunkKey(mask []byte, number uint64) []byte {
	return binary.BigEndian.AppendUint32(slices.Clip(mask), uint32(number))
}

// fingerprint returns a short keyed hash of a student's packed attempt ID.
func (x *chunkLayout) fingerprint(mask, id []byte) []byte {
	sum := sha256.Sum256(slices.Concat(x.key, mask, id))
	return sum[:fingerprintSize]
}

// openChunk decrypts a stored chunk and places c at its beginning. key is the chunk's database key: a mask for a chunk
// in bucketHeads, or a result of chunkKey for a chunk in bucketChunks.
func (x *chunkLayout) openChunk(c *chunkCursor, key, sealed []byte) error {
	chunk, err := x.cipher.open(key, sealed)
	if err != nil {
		return err
	}
	if len(key) == access.MaskBytes { // a value in bucketHeads starts with the student ID; skip it
		_, chunk, _ = bytes.Cut(chunk, []byte{0})
	}
	c.open(chunk)
	return c.err()
}

// openHead places c at the beginning of a student's newest chunk. The chunk of an unknown student is empty.
func (x *chunkLayout) openHead(tx *boltsum.Snapshot, c *chunkCursor, mask []byte) error {
	sealed := tx.Get(bucketHeads, mask)
	if sealed == nil {
		c.open(appendChunkHeader(nil, 0, progress{}))
		return nil
	}
	return x.openChunk(c, mask, sealed)
}

func (x *chunkLayout) idOf(tx *boltsum.Snapshot, mask []byte) (string, error) {
	sealed := tx.Get(bucketHeads, mask)
	if sealed == nil {
		return "", nil
	}
	head, err := x.cipher.open(mask, sealed)
	if err != nil {
		return "", err
	}
	id, _, _ := bytes.Cut(head, []byte{0})
	return string(id), nil
}

// openFull places c at the beginning of a student's full chunk with the given number.
func (x *chunkLayout) openFull(tx *boltsum.Snapshot, c *chunkCursor, mask []byte, number uint64) error {
	key := chunkKey(mask, number)
	value := tx.Get(bucketChunks, key)
	if len(value) < fingerprintsSize {
		return missingAttemptsError(number*chunkLength, (number+1)*chunkLength)
	}
	return x.openChunk(c, key, value[fingerprintsSize:])
}

// last decodes the student's newest chunk, and returns that chunk's entries in end.newest. seq is the Seq of the last entry.
func (x *chunkLayout) last(tx *boltsum.Snapshot, student string) (end studentEnd, seq uint64, err error) {
	var c chunkCursor
	mask := access.MaskStudent(x.key, student)
	if err := x.openHead(tx, &c, mask); err != nil {
		return end, 0, err
	}

	expectedEntries := min(chunkLength, len(c.rest)/typicalEntryBytes+1)
	newest := make([]entry, 0, expectedEntries)
	for c.next() {
		newest = append(newest, *c.entry())
	}
	end = studentEnd{count: c.end, progress: c.current.progress, newest: newest}
	return end, c.current.Seq, c.err()
}

// seqOf returns the Seq of the student's newest entry with the given wire.AttemptKey, or 0 if there is none. It uses
// the fingerprints only to skip chunks; a match is decided by the entry's full ID and course.
func (x *chunkLayout) seqOf(tx *boltsum.Snapshot, student, key string) (uint64, error) {
	mask := access.MaskStudent(x.key, student)
	plainID, plainCourse, _ := strings.Cut(key, "\xff") // see wire.AttemptKey
	id := packText(nil, plainID)
	course := packText(nil, plainCourse)

	// Search the newest chunk first.
	var c chunkCursor
	if err := x.openHead(tx, &c, mask); err != nil {
		return 0, err
	}
	seq, err := c.findLast(id, course)
	hasFullChunks := c.first > 0
	if err != nil || seq != 0 || !hasFullChunks {
		return seq, err
	}

	// Search the full chunks, oldest first, and keep the last match.
	unseenChunks := c.first / chunkLength
	fingerprint := x.fingerprint(mask, id)
	for storedKey, value := range tx.From(bucketChunks, mask) {
		if !bytes.HasPrefix(storedKey, mask) || len(value) < fingerprintsSize {
			break
		}
		unseenChunks--
		if !bytes.Contains(value[:fingerprintsSize], fingerprint) {
			continue
		}
		if err := x.openChunk(&c, storedKey, value[fingerprintsSize:]); err != nil {
			return 0, err
		}
		match, err := c.findLast(id, course)
		if err != nil {
			return 0, err
		}
		if match != 0 {
			seq = match
		}
	}
	if unseenChunks != 0 { // a missing chunk might contain the ID
		return 0, errCorruptIndex
	}
	return seq, nil
}

// position returns the number of a student's entries whose Seq is lower than seq.
func (x *chunkLayout) position(tx *boltsum.Snapshot, student string, seq uint64) (uint64, error) {
	var c chunkCursor
	mask := access.MaskStudent(x.key, student)
	if err := x.openHead(tx, &c, mask); err != nil {
		return 0, err
	}
	if !c.next() { // the student has no entries, or the chunk is corrupt
		return 0, c.err()
	}

	isInFullChunk := c.current.Seq > seq && c.first > 0
	if isInFullChunk {
		if err := x.seekFullChunk(tx, &c, mask, seq); err != nil {
			return 0, err
		}
	}

	// Advance to the first entry with at least the given Seq. Its position is c.end-1.
	for c.current.Seq < seq {
		if !c.next() { // all entries of the chunk have a lower Seq
			return c.end, c.err()
		}
	}
	return c.end - 1, c.err()
}

// seekFullChunk moves c from a student's newest chunk to the first entry of the last full chunk that begins at or
// before seq. If all chunks begin later, it moves c to the student's first entry.
func (x *chunkLayout) seekFullChunk(tx *boltsum.Snapshot, c *chunkCursor, mask []byte, seq uint64) error {
	var errs error // the search cannot stop at an error
	readFirstEntry := func(number int) (ok bool) {
		err := x.openFull(tx, c, mask, uint64(number))
		errs = errors.Join(errs, err)
		return c.next()
	}

	fullChunks := int(c.first / chunkLength)
	firstLater := searchFromEnd(fullChunks, func(number int) bool { // the monitor looks up every recent entry
		ok := readFirstEntry(number)
		return !ok || c.current.Seq > seq
	})
	readFirstEntry(max(0, firstLater-1))
	return errs
}

// searchFromEnd returns the same index as sort.Search. It is an exponential search, whose cost depends on the distance of
// the result from n.
func searchFromEnd(n int, holds func(int) bool) int {
	step := 1
	for n >= step && holds(n-step) {
		n -= step
		step *= 2
	}
	low := max(0, n-step+1)
	return low + sort.Search(n-low, func(k int) bool { return holds(low + k) })
}

func (x *chunkLayout) window(tx *boltsum.Snapshot, student string, from, to uint64, visit func(*entry)) error {
	mask := access.MaskStudent(x.key, student)
	return x.scan(tx, mask, from, to, func(c *chunkCursor) { visit(c.entry()) })
}

// scan calls visit with a cursor at each of a student's entries at the positions [from, to).
func (x *chunkLayout) scan(tx *boltsum.Snapshot, mask []byte, from, to uint64, visit func(*chunkCursor)) error {
	var head, full chunkCursor
	if err := x.openHead(tx, &head, mask); err != nil {
		return err
	}

	position := from
	for position < to { // each iteration reads one chunk
		c := &head
		if position < head.first {
			c = &full
			if err := x.openFull(tx, c, mask, position/chunkLength); err != nil {
				return err
			}
		}

		start := position
		for position < to && c.next() {
			if c.end > position { // the current entry is at c.end-1; skip the entries before the range
				visit(c)
				position++
			}
		}
		if position == start { // the chunk lacks the entry
			return errors.Join(c.err(), missingAttemptsError(from, to))
		}
	}
	return nil
}

// seqsOf returns the Seq of each entry of the student with the given mask. It reads the newest chunk first to learn the
// number of entries.
func (x *chunkLayout) seqsOf(tx *boltsum.Snapshot, mask []byte) (seqs []uint64, err error) {
	var c chunkCursor
	if err := x.openHead(tx, &c, mask); err != nil {
		return nil, err
	}
	if err := c.skipToEnd(); err != nil {
		return nil, err
	}
	err = x.scan(tx, mask, 0, c.end, func(c *chunkCursor) { seqs = append(seqs, c.current.Seq) })
	return seqs, err
}

// maskWith returns errOtherMaskKey unless the layout already uses the given key. The masks are this layout's database
// keys, so another key requires a rebuild.
func (x *chunkLayout) maskWith(key []byte) error {
	if !bytes.Equal(key, x.key) {
		return errOtherMaskKey
	}
	return nil
}
