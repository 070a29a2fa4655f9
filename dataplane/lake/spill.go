package lake

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"sync"

	"cohort/dataplane/atrest"
)

// heldBytes is the number of bytes that a spill keeps in memory, so that a small log needs no disk.
const heldBytes = 8 << 20

// spill stores blocks of records that are written once and read later. The first blocks stay in memory, and the rest go
// to an encrypted, unnamed temporary file (see atrest.Scratch). A spill is safe for concurrent use.
type spill struct {
	dir string // directory of the file; empty selects the system's temporary directory

	mu         sync.Mutex
	memoryLeft int             // bytes that may still be kept in memory
	file       *atrest.Scratch // nil until it is needed
}

// block is a sequence of whole records in a spill.
type block struct {
	held []byte // the records, or nil if they are in the file
	at   atrest.Extent
}

// put stores records as a block. It may overwrite the bytes of records.
func (s *spill) put(records []byte) (b block, err error) {
	file, err := s.reserve(len(records))
	switch {
	case err == nil && file == nil:
		b.held = slices.Clone(records)
	case err == nil:
		b.at, err = file.Append(records)
	}
	if err != nil {
		return b, fmt.Errorf("write a temporary file in %s: %w", cmp.Or(s.dir, os.TempDir()), err)
	}
	return b, nil
}

// reserve decides where a block of the given size is stored. If the block fits in memory, it deducts the size from room
// and returns nil. Otherwise it returns the temporary file.
func (s *spill) reserve(size int) (file *atrest.Scratch, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if size <= s.memoryLeft {
		s.memoryLeft -= size
		return file, nil
	}
	if s.file == nil {
		s.file, err = atrest.NewScratch(s.dir)
	}
	return s.file, err
}

// read appends the records of a block to a buffer. It must not be called before the last put has returned.
func (s *spill) read(to []byte, b block) ([]byte, error) {
	if b.held != nil {
		return append(to, b.held...), nil
	}
	to, err := s.file.Read(to, b.at)
	if err != nil {
		return nil, fmt.Errorf("read a temporary file in %s: %w", cmp.Or(s.dir, os.TempDir()), err)
	}
	return to, nil
}

// close removes the file.
func (s *spill) close() {
	if s.file != nil {
		_ = s.file.Close() // the content is no longer needed
	}
}

// recordLog is a sequence of records in a spill. It is not safe for concurrent use.
type recordLog struct {
	blocks []block
	tail   []byte // records that have not been flushed; new records are appended here
}

// flush moves the tail to a spill if the tail has reached the given size in bytes.
func (l *recordLog) flush(to *spill, minBytes int) error {
	if len(l.tail) < minBytes {
		return nil
	}
	b, err := to.put(l.tail)
	l.blocks = append(l.blocks, b)
	l.tail = l.tail[:0]
	return err
}

// readAll appends all records to a buffer.
func (l *recordLog) readAll(to []byte, from *spill) (_ []byte, err error) {
	for _, b := range l.blocks {
		if to, err = from.read(to, b); err != nil {
			return nil, err
		}
	}
	return append(to, l.tail...), nil
}

// recordReader reads record fields from data. It does no validation, because this process wrote the data.
type recordReader struct {
	data []byte
	at   int
}

func (r *recordReader) byte() byte {
	r.at++
	return r.data[r.at-1]
}

// uvarint reads a value written by binary.AppendUvarint.
func (r *recordReader) uvarint() (v uint64) {
	for shift := 0; ; shift += 7 {
		b := r.byte()
		v |= uint64(b&0x7f) << (shift & 63)
		if b < 0x80 {
			return v
		}
	}
}

// varint reads a value written by binary.AppendVarint.
func (r *recordReader) varint() int64 {
	v := r.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// span skips a string written by appendText, and returns its range in data.
func (r *recordReader) span() (from, to int) {
	size := int(r.uvarint())
	r.at += size
	return r.at - size, r.at
}

func appendText(to []byte, text string) []byte {
	return append(binary.AppendUvarint(to, uint64(len(text))), text...)
}

// setSize fills in the length prefix of record[from:], in the format that recordReader.span reads. The caller must have
// reserved one byte for it, at from-1. If the length needs more bytes, the content is shifted to make room.
func setSize(record []byte, from int) []byte {
	size := len(record) - from
	if size < 0x80 {
		record[from-1] = byte(size)
		return record
	}
	var long [binary.MaxVarintLen64]byte
	return slices.Replace(record, from-1, from, binary.AppendUvarint(long[:0], uint64(size))...)
}
