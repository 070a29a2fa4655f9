package attempts

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"

	"cohort/coordinator/cluster/boltsum"
	"cohort/dataplane/atrest"
)

// indexCipher protects the contents of an index file. It replaces student IDs and attempt IDs with keyed hashes, and
// encrypts values. A nil *indexCipher leaves everything in plaintext.
type indexCipher struct {
	hashKey []byte
	values  cipher.AEAD
}

// hashSize is the length of a stored hash in bytes. Two students collide with a probability of 2⁻¹²⁸.
const hashSize = 16

// openIndexCipher returns the cipher whose secret is stored in bucketMeta. For a new file, it generates and stores a
// secret.
func openIndexCipher(tx *boltsum.Tx, keys atrest.Keys) (*indexCipher, error) {
	sealed := tx.Bucket([]byte(bucketMeta)).Get([]byte(keyCipher))
	if sealed == nil {
		return createIndexCipher(tx, keys)
	}
	secret, err := keys.Open(sealed, []byte(keyCipher))
	if err != nil {
		return nil, fmt.Errorf("load the encryption key of the index: %w", err)
	}
	return newIndexCipher(secret)
}

// createIndexCipher generates a secret, stores it encrypted in bucketMeta, and returns its cipher.
func createIndexCipher(tx *boltsum.Tx, keys atrest.Keys) (*indexCipher, error) {
	secret := make([]byte, 2*sha256.Size)
	_, _ = rand.Read(secret) // never fails
	sealed, err := keys.Seal(secret, []byte(keyCipher))
	if err != nil {
		return nil, err
	}
	if err := tx.Put(bucketMeta, []byte(keyCipher), sealed); err != nil {
		return nil, err
	}
	return newIndexCipher(secret)
}

// newIndexCipher returns the cipher for a secret, which is an AES-256 key followed by an HMAC key.
func newIndexCipher(secret []byte) (*indexCipher, error) {
	if len(secret) != 2*sha256.Size {
		return nil, fmt.Errorf("load the encryption key of the index: %w", atrest.ErrCorrupt)
	}
	block, err := aes.NewCipher(secret[:sha256.Size])
	if err != nil {
		return nil, err
	}
	values, err := cipher.NewGCMWithRandomNonce(block)
	return &indexCipher{hashKey: secret[sha256.Size:], values: values}, err
}

// hash appends a keyed hash of the concatenated parts.
func (c *indexCipher) hash(to []byte, parts ...[]byte) []byte {
	h := hmac.New(sha256.New, c.hashKey)
	for _, p := range parts {
		h.Write(p)
	}
	return append(to, h.Sum(nil)[:hashSize]...)
}

// student returns the key prefix of a student's attempts. In an unencrypted file, the prefix is the student ID followed
// by a zero byte, which IDs cannot contain.
func (c *indexCipher) student(student string) []byte {
	if c == nil {
		return append([]byte(student), 0)
	}
	return c.hash(nil, []byte(student))
}

// id returns the key for an attempt ID, given the student's key prefix.
func (c *indexCipher) id(prefix []byte, id string) []byte {
	prefix = slices.Clip(prefix) // appending must not overwrite the caller's array
	if c == nil {
		return append(prefix, id...)
	}
	return c.hash(prefix, prefix, []byte(id)) // the prefix, followed by a hash of the prefix and the ID
}

// seal encrypts a value, and binds it to its database key.
func (c *indexCipher) seal(key, value []byte) []byte {
	if c == nil {
		return value
	}
	return c.values.Seal(nil, nil, value, key)
}

// open is the inverse of seal.
func (c *indexCipher) open(key, value []byte) ([]byte, error) {
	if c == nil {
		return value, nil
	}
	plain, err := c.values.Open(nil, nil, value, key)
	if err != nil {
		return nil, errCorruptIndex
	}
	return plain, nil
}
