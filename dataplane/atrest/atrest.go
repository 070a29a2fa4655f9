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

	"cohort/dataplane/support/sleep"
)

// Setting configures encryption at rest for a node's data directory. See `cohort docs security`.
type Setting struct {
	// Key is a secret reference to the encryption keys: one key per line, each from `openssl rand -base64 32`. The first
	// key is the current key. Without this setting, nothing is encrypted.
	Key string `yaml:"key"`
}

// Check returns an error if the secret is missing or malformed. It has no side effects.
func (s Setting) Check(process string) error {
	if s.Key == "" {
		return nil
	}
	_, err := ReadKeys(s.Key, process)
	return err
}

// Keyring holds the data keys of a data directory. A nil Keyring has no keys and encrypts nothing.
type Keyring struct {
	path    string // path of keys.json
	ref     string
	process string
	log     *slog.Logger

	data   atomic.Pointer[Keys] // newest first
	wrapID keyID                // ID of the key that wraps the data keys; accessed only during Open and Refresh
}

// Open returns the keyring of the data directory dir, which the caller must have locked. It creates the first data key
// if there is none. If no secret is configured, Open returns nil, or an error if the directory has data keys. process
// is the name of this process in error messages, such as "worker".
func (s Setting) Open(dir, process string, log *slog.Logger) (*Keyring, error) {
	r := &Keyring{path: filepath.Join(dir, keysFile), ref: s.Key, process: process, log: log}
	if s.Key == "" {
		if _, err := os.Stat(r.path); err == nil {
			return nil, fmt.Errorf("%s is encrypted, but no secret is configured to unlock the keys in %s", dir, r.path)
		}
		return nil, nil //nolint:nilnil // a nil Keyring is valid and encrypts nothing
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

// LacksKeys reports whether a data directory has no data keys yet, or does not exist.
func LacksKeys(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, keysFile))
	return errors.Is(err, os.ErrNotExist)
}

// OpenExisting is like Open, but creates no keys if the directory has none. It is for tools that inspect a directory.
func (s Setting) OpenExisting(dir, process string, log *slog.Logger) (*Keyring, error) {
	if LacksKeys(dir) {
		return nil, nil //nolint:nilnil // a nil Keyring is valid and encrypts nothing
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

// Derive returns a secret for the given purpose, or "" if there are no keys. It is derived from the oldest data key, so
// key rotation does not change it.
func (r *Keyring) Derive(purpose string) string {
	keys := r.Keys()
	if len(keys) == 0 {
		return ""
	}
	derived, err := hkdf.Key(sha256.New, keys[len(keys)-1].secret, nil, "cohort "+purpose, keyBytes)
	if err != nil {
		panic(err) // hkdf.Key fails only if the requested key is too long
	}
	return hex.EncodeToString(derived)
}

// refreshEvery is how often Run rereads the secret.
const refreshEvery = 20 * time.Second

// Run calls Refresh periodically until ctx is done, so that rotating the secret needs no restart.
func (r *Keyring) Run(ctx context.Context) {
	lastError := ""
	for range sleep.Ticks(ctx, refreshEvery) {
		err := r.Refresh()
		if err != nil && err.Error() != lastError {
			r.log.Warn("cannot rewrap the keys of the data directory", "error", err)
		}
		lastError = ""
		if err != nil {
			lastError = err.Error()
		}
	}
}

// Refresh rereads the secret. If the secret's first key is new, Refresh creates a data key for future writes and
// rewraps all data keys with the new key. The secret must still contain the current wrapping key, as a guard against
// reading the wrong secret. Refresh is not safe for concurrent use.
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

// wrap creates a data key and wraps all data keys with the secret's first key. It does nothing if that key already
// wraps them.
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
