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

// Scratch is a temporary file of blocks, which are read back in any order. Each is an AES-256-GCM message under a key that
// only this process knows, with its place as the nonce. Many goroutines may use it.
type Scratch struct {
	file   *os.File
	cipher cipher.AEAD
	end    atomic.Int64
}

// Extent is where a block is in a Scratch.
type Extent struct{ offset, size int64 }

// NewScratch makes a Scratch in the folder dir, or in that of the system if dir is empty. The file has no name, so it is gone
// when it is closed, or the process has ended.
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

// Append stores a block. It overwrites the bytes of block, and those after them up to its capacity.
func (s *Scratch) Append(block []byte) (Extent, error) {
	size := int64(len(block) + s.cipher.Overhead())
	at := Extent{s.end.Add(size) - size, size}
	_, err := s.file.WriteAt(s.cipher.Seal(block[:0], s.nonce(at), block, nil), at.offset)
	return at, err
}

// Read appends a block to a buffer, and returns the result.
func (s *Scratch) Read(to []byte, at Extent) ([]byte, error) {
	to = slices.Grow(to, int(at.size))
	sealed := to[len(to) : len(to)+int(at.size)]
	if _, err := s.file.ReadAt(sealed, at.offset); err != nil {
		return nil, err
	}
	to, err := s.cipher.Open(to, s.nonce(at), sealed, nil)
	if err != nil {
		return nil, fmt.Errorf("temporary file: %w", ErrDamaged)
	}
	return to, nil
}

// Close removes the file.
func (s *Scratch) Close() error { return s.file.Close() }
