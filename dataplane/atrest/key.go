package atrest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane/storage/secret"
)

// Errors of what was encrypted.
var (
	// ErrUnknownKey means that the key is not there with which something was encrypted.
	ErrUnknownKey = errors.New("encrypted with a key that is not available")
	// ErrDamaged means that encrypted bytes were altered or cut off.
	ErrDamaged = errors.New("encrypted data is corrupt")
)

// Keys are keys of 32 bytes: the first one encrypts, all of them decrypt. Without a key everything
// stays as it is.
type Keys []key

type key struct {
	id     keyID
	secret []byte
}

// keyID tells keys apart. It says nothing about the key.
type keyID [8]byte

func (id keyID) String() string { return hex.EncodeToString(id[:]) }

// keyBytes is the length of each key.
const keyBytes = 32

// ReadKeys reads the keys that a reference to a secret names: 32 random bytes in base64 on each
// line.
func ReadKeys(ref, process string) (Keys, error) {
	text, err := secret.Resolve(ref, process)
	if err != nil {
		return nil, err
	}
	keys, err := ParseKeys(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", ref, err)
	}
	return keys, nil
}

// ParseKeys reads keys as ReadKeys does. Its errors do not repeat the text.
func ParseKeys(text string) (keys Keys, err error) {
	for k, word := range strings.Fields(text) {
		raw, err := base64.StdEncoding.DecodeString(word)
		if err != nil || len(raw) != keyBytes {
			return nil, fmt.Errorf(`line %d is not a base64 key of %d bytes; create a key with "openssl rand -base64 %d"`, k+1, keyBytes, keyBytes)
		}
		id, err := hkdf.Key(sha256.New, raw, nil, "cohort id of a key", len(keyID{}))
		if err != nil {
			return nil, err
		}
		keys = append(keys, key{keyID(id), raw})
	}
	if len(keys) == 0 {
		return nil, errors.New("there is no key")
	}
	return keys, nil
}

// IDs returns what tells each key from others. It says nothing about the key.
func (k Keys) IDs() (ids []string) {
	for _, one := range k {
		ids = append(ids, one.id.String())
	}
	return ids
}

func (k Keys) find(id keyID) (key, error) {
	at := slices.IndexFunc(k, func(o key) bool { return o.id == id })
	if at < 0 {
		return key{}, fmt.Errorf("%w: %s", ErrUnknownKey, id)
	}
	return k[at], nil
}

// All that is encrypted begins with a header: the magic bytes, the key's id, and random bytes from
// which, with the key, a key for this one value or file is derived.
const (
	magic = "\x00cohort\x01"
	// MagicSize is how many bytes IsEncrypted needs.
	MagicSize  = len(magic)
	idEnd      = len(magic) + len(keyID{})
	headerSize = idEnd + 24
)

// Purposes of derived keys.
const (
	forValue = "cohort value"
	forFile  = "cohort file"
)

// IsEncrypted reports whether data, or a part from the beginning, are encrypted by this package.
func IsEncrypted(data []byte) bool { return bytes.HasPrefix(data, []byte(magic)) }

func (k key) newHeader() []byte {
	h := make([]byte, headerSize)
	copy(h, magic)
	copy(h[len(magic):], k.id[:])
	_, _ = rand.Read(h[idEnd:]) // never fails
	return h
}

// derive returns the key of a value or of a file.
func (k key) derive(header []byte, purpose string) ([]byte, error) {
	return hkdf.Key(sha256.New, k.secret, header[idEnd:headerSize], purpose, keyBytes)
}

// valueCipher returns the cipher of a single value.
func (k key) valueCipher(header []byte) (cipher.AEAD, error) {
	derived, err := k.derive(header, forValue)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(derived)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// Seal encrypts a small value by AES-256-GCM. Open needs the same context, so that a value can't
// take the place of another.
func (k Keys) Seal(plain, context []byte) ([]byte, error) {
	if len(k) == 0 {
		return plain, nil
	}
	header := k[0].newHeader()
	c, err := k[0].valueCipher(header)
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	nonce := make([]byte, c.NonceSize()) // zero: the derived key encrypts nothing else
	return c.Seal(header, nonce, plain, context), nil
}

// Open decrypts a value of Seal. A value that is not encrypted is returned as it is.
func (k Keys) Open(value, context []byte) ([]byte, error) {
	if !IsEncrypted(value) {
		return value, nil
	}
	if len(value) < headerSize {
		return nil, ErrDamaged
	}
	found, err := k.find(keyID(value[len(magic):idEnd]))
	if err != nil {
		return nil, err
	}
	c, err := found.valueCipher(value)
	if err != nil {
		return nil, fmt.Errorf("decrypt: %w", err)
	}
	plain, err := c.Open(nil, make([]byte, c.NonceSize()), value[headerSize:], context)
	if err != nil {
		return nil, ErrDamaged
	}
	return plain, nil
}
