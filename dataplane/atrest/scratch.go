package atrest

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
)

// Scratch is an encrypted temporary file of blocks that can be read back in any order. Each block is an AES-256-GCM
// message whose nonce is its offset. The key exists only in this process's memory. A Scratch is safe for concurrent
// use.
type Scratch struct {
	file   *os.File
	cipher cipher.AEAD
	end    atomic.Int64
}

// Extent is the location of a block in a Scratch.
type Extent struct{ offset, size int64 }

// NewScratch creates a Scratch in dir, or in the system's temporary directory if dir is empty. The file is unlinked, so
// it disappears when it is closed or the process exits.
func NewScratch(dir string) (*Scratch, error) {
	secret := make([]byte, keyBytes)
	_, _ = rand.Read(secret) // never fails
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, err
	}
	s := &Scratch{}
	if s.cipher, err = cipher.NewGCM(block); err != nil {
		return nil, err
	}
	if s.file, err = createUnnamed(dir); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Scratch) nonce(at Extent) []byte {
	nonce := make([]byte, s.cipher.NonceSize())
	binary.LittleEndian.PutUint64(nonce, uint64(at.offset))
	return nonce
}

// Append stores a block and returns its location. It encrypts in place, so it may overwrite block and its spare
// capacity.
func (s *Scratch) Append(block []byte) (Extent, error) {
	size := int64(len(block) + s.cipher.Overhead())
	at := Extent{s.end.Add(size) - size, size}
	_, err := s.file.WriteAt(s.cipher.Seal(block[:0], s.nonce(at), block, nil), at.offset)
	return at, err
}

// Read decrypts the block at the given extent, appends it to the given buffer, and returns the extended buffer.
func (s *Scratch) Read(to []byte, at Extent) ([]byte, error) {
	to = slices.Grow(to, int(at.size))
	sealed := to[len(to) : len(to)+int(at.size)]
	if _, err := s.file.ReadAt(sealed, at.offset); err != nil {
		return nil, err
	}
	to, err := s.cipher.Open(to, s.nonce(at), sealed, nil)
	if err != nil {
		return nil, fmt.Errorf("temporary file: %w", ErrCorrupt)
	}
	return to, nil
}

// Close removes the file.
func (s *Scratch) Close() error { return s.file.Close() }
