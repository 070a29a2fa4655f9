package attempts

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	"cohort/coordinator/cluster/boltsum"
	"cohort/dataplane/atrest"
)

// indexCipher encrypts the values of an index file. A nil *indexCipher leaves them in plaintext.
type indexCipher struct{ values cipher.AEAD }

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

// newIndexCipher returns the cipher for a secret, which is an AES-256 key followed by 32 unused bytes.
func newIndexCipher(secret []byte) (*indexCipher, error) {
	if len(secret) != 2*sha256.Size {
		return nil, fmt.Errorf("load the encryption key of the index: %w", atrest.ErrCorrupt)
	}
	block, err := aes.NewCipher(secret[:sha256.Size])
	if err != nil {
		return nil, err
	}
	values, err := cipher.NewGCMWithRandomNonce(block)
	return &indexCipher{values: values}, err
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
