// Package atrest implements encryption at rest for the files that a node stores on disk.
//
// It uses envelope encryption. The node's configuration file references a secret. The secret wraps
// the data keys in keys.json in the data directory, and the data keys encrypt everything else.
// Rotating the secret therefore rewrites only keys.json. Encrypted data is marked by a header, so
// files written before encryption was enabled remain readable.
package atrest

import (
	"context"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"
)

// Setting configures encryption at rest for a node's data directory. See `cohort docs security`.
type Setting struct {
	// Key is a secret reference to the encryption keys: one key per line, each from `openssl rand -base64 32`. The first
	// key is the current key. Without this setting, nothing is encrypted.
	Key string `yaml:"key"`
}

// Check reports a secret that is missing or malformed. It changes nothing.
func (s Setting) Check(process string) error {
	if s.Key == "" {
		return nil
	}
	_, err := ReadKeys(s.Key, process)
	return err
}

// Keyring has the data keys of a data folder. A nil Keyring has none: nothing is encrypted.
type Keyring struct {
	path    string // of keys.json
	ref     string
	process string
	log     *slog.Logger

	data   atomic.Pointer[Keys] // newest first
	wrapID keyID                // of the secret's key that wraps the data keys; only for Refresh
}

// Open returns the data keys of the folder dir, which the caller has locked. It makes the first
// one if the folder has none yet. Without a setting it returns nil, and an error if the folder has
// data keys. Errors call this process what process says, such as "worker".
func (s Setting) Open(dir, process string, log *slog.Logger) (*Keyring, error) {
	r := &Keyring{path: filepath.Join(dir, keysFile), ref: s.Key, process: process, log: log}
	if s.Key == "" {
		if _, err := os.Stat(r.path); err == nil {
			return nil, fmt.Errorf("%s is encrypted, but no secret is configured to unlock the keys in %s", dir, r.path)
		}
		return nil, nil //nolint:nilnil // no keyring is one that encrypts nothing
	}
	secrets, err := ReadKeys(s.Key, process)
	if err != nil {
		return nil, err
	}
	data, wrapID, err := readDataKeys(r.path, secrets)
	switch {
	case errors.Is(err, os.ErrNotExist):
		if err := checkNew(dir); err != nil {
			return nil, err
		}
	case errors.Is(err, ErrUnknownKey):
		return nil, fmt.Errorf("the key file %s is missing key %s, which is needed to decrypt %s: restore that key's line in the file", s.Key, wrapID, r.path)
	case err != nil:
		return nil, err
	}
	r.data.Store(&data)
	r.wrapID = wrapID
	return r, r.wrap(secrets)
}

// OpenExisting is Open for a folder that is only looked at: it makes no keys if the folder has none.
func (s Setting) OpenExisting(dir, process string, log *slog.Logger) (*Keyring, error) {
	if _, err := os.Stat(filepath.Join(dir, keysFile)); errors.Is(err, os.ErrNotExist) {
		return nil, nil //nolint:nilnil // no keyring is one that encrypts nothing
	}
	return s.Open(dir, process, log)
}

// Keys returns the data keys.
func (r *Keyring) Keys() Keys {
	if r == nil {
		return nil
	}
	return *r.data.Load()
}

// Derive returns a secret for a purpose. It stays the same for as long as the folder has its keys.
func (r *Keyring) Derive(purpose string) string {
	keys := r.Keys()
	if len(keys) == 0 {
		return ""
	}
	derived, err := hkdf.Key(sha256.New, keys[len(keys)-1].secret, nil, "cohort "+purpose, keyBytes)
	if err != nil {
		panic(err) // only for a length that SHA-256 can't give
	}
	return hex.EncodeToString(derived)
}

// refreshEvery is how often Run reads the secret again.
const refreshEvery = 20 * time.Second

// Run reads the secret again every refreshEvery until ctx ends, so that a new one needs no restart.
func (r *Keyring) Run(ctx context.Context) {
	ticker := time.NewTicker(refreshEvery)
	defer ticker.Stop()
	for lastError := ""; ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		err := r.Refresh()
		if err != nil && err.Error() != lastError {
			r.log.Warn("cannot rewrap the keys of the data directory", "error", err)
		}
		if lastError = ""; err != nil {
			lastError = err.Error()
		}
	}
}

// Refresh reads the secret again. If its first key is a new one, Refresh makes a new data key, for
// what is written from now on, and wraps all data keys with the new one. The secret must still have
// the key that wraps them now: without it, it may be the wrong secret. Refresh must not be called
// from two goroutines at once.
func (r *Keyring) Refresh() error {
	secrets, err := ReadKeys(r.ref, r.process)
	if err != nil {
		return err
	}
	if _, err := secrets.find(r.wrapID); err != nil {
		return fmt.Errorf("the key file %s is missing key %s, which is needed to decrypt %s: restore that key's line in the file", r.ref, r.wrapID, r.path)
	}
	return r.wrap(secrets)
}

// wrap makes a new data key and wraps all with the first key of the secret, unless it is that which
// wraps them already.
func (r *Keyring) wrap(secrets Keys) error {
	if len(r.Keys()) > 0 && secrets[0].id == r.wrapID {
		return nil
	}
	next := key{secret: make([]byte, keyBytes)}
	_, _ = rand.Read(next.secret) // never fails
	_, _ = rand.Read(next.id[:])
	data := append(Keys{next}, r.Keys()...)
	if err := writeDataKeys(r.path, data, secrets); err != nil {
		return err
	}
	r.data.Store(&data)
	r.wrapID = secrets[0].id
	r.log.Info("the keys of the data directory are wrapped", "key", r.wrapID, "file", r.path)
	return nil
}
