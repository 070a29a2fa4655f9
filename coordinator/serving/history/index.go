package history

import (
	"bufio"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sort"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// blockBytes is the minimum size of a block, except for the last block. Blocks are somewhat larger, because a student's
// events are never split.
const blockBytes = 16 << 10

// partIndex is an immutable copy of one part of a dataset, in which a student can be found with a single read.
//
// The file is unlinked, and its blocks are encrypted with a random key that exists only in memory. Once the index is
// closed or the process exits, nothing readable remains on disk, and the operating system frees the space.
type partIndex struct {
	file   *os.File
	cipher cipher.AEAD
	blocks []blockRef // sorted by student; about 64 bytes of memory for each block
}

// blockRef locates a block in the file.
type blockRef struct {
	first        string // masked ID of the block's first student
	offset, size int64
}

// nonce returns the block's AES-GCM nonce, which is its offset padded with zeros. Each index has its own key, so a
// nonce is never reused under a key.
func (b blockRef) nonce() []byte {
	const nonceSize, offsetSize = 12, 8
	padding := make([]byte, nonceSize-offsetSize, nonceSize)
	return binary.BigEndian.AppendUint64(padding, uint64(b.offset))
}

// newPartIndex returns an empty index with a file in dir. Calls for the same directory must not overlap.
func newPartIndex(dir string) (*partIndex, error) {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // it never fails
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("create cipher: %w", err)
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, fmt.Errorf("create cipher: %w", err)
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	// The name is fixed, so that an empty file left by a crash is reused instead of piling up.
	path := filepath.Join(dir, "history.tmp")
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	if err := os.Remove(path); err != nil { // the open file stays usable
		return nil, errors.Join(err, file.Close())
	}
	return &partIndex{file: file, cipher: aead}, nil
}

// buildIndex indexes a part of a dataset. The caller closes the index.
func buildIndex(ctx context.Context, b lake.Blobs, dir string, p datasetPart) (*partIndex, error) {
	x, err := newPartIndex(dir)
	if err != nil {
		return nil, err
	}
	if err := x.writePart(ctx, b, p); err != nil {
		return nil, errors.Join(err, x.file.Close())
	}
	return x, nil
}

// writePart writes the events of a dataset part to an empty index.
func (x *partIndex) writePart(ctx context.Context, b lake.Blobs, p datasetPart) error {
	const bufferBytes = 256 << 10
	w := indexWriter{index: x, out: bufio.NewWriterSize(x.file, bufferBytes)}
	err := p.dataset.ReadPart(ctx, b, p.number, func(e dataplane.Event) error {
		if e.Student != w.student {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := w.endStudent(blockBytes); err != nil {
				return err
			}
			w.student = e.Student
		}
		w.events = appendEvent(w.events, &e, w.time)
		w.count++
		w.time = e.Time
		return nil
	})
	if err != nil {
		return err
	}
	if err := w.endStudent(1); err != nil { // writes the last block, however small it is
		return err
	}
	return w.out.Flush()
}

// indexWriter writes students to an index, in ascending order.
type indexWriter struct {
	index *partIndex
	out   *bufio.Writer

	student string // the current student
	events  []byte // encoded events of the current student
	count   int64  // number of those events
	time    int64  // time of the current student's last event

	block []byte   // the current block
	ref   blockRef // location of the current block
}

// endStudent adds the current student to the block, and writes the block if it has reached minBlockBytes. It does
// nothing if there is no current student.
func (w *indexWriter) endStudent(minBlockBytes int) error {
	if len(w.events) == 0 {
		return nil
	}
	if len(w.block) == 0 {
		w.ref.first = strings.Clone(w.student) // the original string would keep a whole batch of events in memory
	}
	w.block = appendText(w.block, w.student)
	w.block = binary.AppendVarint(w.block, w.count)
	w.block = appendText(w.block, w.events)
	w.events = w.events[:0]
	w.count = 0
	w.time = 0
	if len(w.block) < minBlockBytes {
		return nil
	}
	return w.writeBlock()
}

// writeBlock encrypts the current block in place, writes it, and starts the next block.
func (w *indexWriter) writeBlock() error {
	sealed := w.index.cipher.Seal(w.block[:0], w.ref.nonce(), w.block, nil)
	w.ref.size = int64(len(sealed))
	w.index.blocks = append(w.index.blocks, w.ref)
	w.block = sealed[:0]
	w.ref = blockRef{offset: w.ref.offset + w.ref.size}
	if _, err := w.out.Write(sealed); err != nil {
		return fmt.Errorf("write block: %w", err)
	}
	return nil
}

// find returns the events of a student in canonical order. It returns os.ErrClosed if the index was closed.
func (x *partIndex) find(masked string) ([]dataplane.Event, error) {
	// Find the last block that starts at or before the student.
	k := sort.Search(len(x.blocks), func(k int) bool { return x.blocks[k].first > masked }) - 1
	if k < 0 {
		return nil, nil
	}
	ref := x.blocks[k]
	sealed := make([]byte, ref.size)
	if _, err := x.file.ReadAt(sealed, ref.offset); err != nil {
		return nil, fmt.Errorf("read block %d: %w", k, err)
	}
	block, err := x.cipher.Open(sealed[:0], ref.nonce(), sealed, nil)
	if err != nil {
		return nil, fmt.Errorf("decrypt block %d: %w", k, err)
	}
	return findInBlock(block, masked)
}
