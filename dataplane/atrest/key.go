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

// Decryption errors.
var (
	// ErrUnknownKey means that the data was encrypted with a key that is not available.
	ErrUnknownKey = errors.New("encrypted with a key that is not available")
	// ErrCorrupt means that the encrypted data was modified or truncated.
	ErrCorrupt = errors.New("encrypted data is corrupt")
)

// Keys is a list of 32-byte keys. The first key encrypts, and any key can decrypt. With an empty list, data is written
// unencrypted.
type Keys []key

type key struct {
	id     keyID
	secret []byte
}

// keyID identifies a key without revealing anything about it.
type keyID [8]byte

func (id keyID) String() string { return hex.EncodeToString(id[:]) }

// keyBytes is the length of each key.
const keyBytes = 32

// ReadKeys reads keys from a secret reference. Each line of the secret has 32 random bytes in base64.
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

// ParseKeys parses keys in the format of ReadKeys. Its errors never quote the text.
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
		return nil, errors.New("the key file contains no key")
	}
	return keys, nil
}

// IDs returns the ID of each key. An ID reveals nothing about its key.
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

// All encrypted data starts with a header that holds the magic bytes, the key's ID and a random salt. Each value or
// file is encrypted with its own key, which is derived from the key and the salt.
const (
	magic = "\x00cohort\x01"
	// MagicSize is how many bytes IsEncrypted needs.
	MagicSize  = len(magic)
	idEnd      = len(magic) + len(keyID{})
	headerSize = idEnd + 24
)

// HKDF info strings, which separate the keys for values from the keys for files.
const (
	forValue = "cohort value"
	forFile  = "cohort file"
)

// IsEncrypted reports whether data was encrypted by this package. The first MagicSize bytes are enough.
func IsEncrypted(data []byte) bool { return bytes.HasPrefix(data, []byte(magic)) }

func (k key) newHeader() []byte {
	h := make([]byte, headerSize)
	copy(h, magic)
	copy(h[len(magic):], k.id[:])
	_, _ = rand.Read(h[idEnd:]) // never fails
	return h
}

// derive derives the key for one value or file from k and the salt in header.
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

// Seal encrypts a small value with AES-256-GCM. Open must be given the same context, which prevents swapping one value
// for another.
func (k Keys) Seal(plain, context []byte) ([]byte, error) {
	if len(k) == 0 {
		return plain, nil
	}
	header := k[0].newHeader()
	c, err := k[0].valueCipher(header)
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	nonce := make([]byte, c.NonceSize()) // a zero nonce is safe, because the derived key is used only once
	return c.Seal(header, nonce, plain, context), nil
}

// Open decrypts a value from Seal. It returns an unencrypted value unchanged.
func (k Keys) Open(value, context []byte) ([]byte, error) {
	if !IsEncrypted(value) {
		return value, nil
	}
	if len(value) < headerSize {
		return nil, ErrCorrupt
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
		return nil, ErrCorrupt
	}
	return plain, nil
}
