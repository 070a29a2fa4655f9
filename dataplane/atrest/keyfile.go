package atrest

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// keysFile is the name of the file that holds a data directory's wrapped data keys.
const keysFile = "keys.json"

// keysFormat is the version of keysFile.
const keysFormat = 1

// wrappedKeys is the content of keysFile.
type wrappedKeys struct {
	Format int          `json:"format"`
	Wrap   string       `json:"wrapped_by"` // ID of the key-encryption key
	Keys   []wrappedKey `json:"keys"`       // newest first
}

type wrappedKey struct {
	ID  string `json:"id"`
	Key []byte `json:"key"` // encrypted by Keys.Seal, with ID as the context argument
}

// parseID parses a hexadecimal key ID.
func parseID(text string) (id keyID, err error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(id) {
		return id, fmt.Errorf("%q is not a key ID", text)
	}
	return keyID(raw), nil
}

// readDataKeys reads a keysFile, and returns the data keys and the ID of the key that wraps them. If secrets lacks that
// key, the error wraps ErrUnknownKey.
func readDataKeys(path string, secrets Keys) (data Keys, wrapID keyID, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, wrapID, err
	}
	data, wrapID, err = unwrapKeys(text, secrets)
	if err != nil {
		return nil, wrapID, fmt.Errorf("%s: %w", path, err)
	}
	return data, wrapID, nil
}

func unwrapKeys(text []byte, secrets Keys) (data Keys, wrapID keyID, err error) {
	var file wrappedKeys
	if err := json.Unmarshal(text, &file); err != nil {
		return nil, wrapID, err
	}
	if file.Format != keysFormat {
		return nil, wrapID, fmt.Errorf("the file has format %d, but this binary reads format %d: upgrade cohort", file.Format, keysFormat)
	}
	if wrapID, err = parseID(file.Wrap); err != nil {
		return nil, wrapID, err
	}
	if _, err := secrets.find(wrapID); err != nil {
		return nil, wrapID, err
	}
	for _, w := range file.Keys {
		id, err := parseID(w.ID)
		if err != nil {
			return nil, wrapID, err
		}
		raw, err := secrets.Open(w.Key, id[:])
		if err != nil {
			return nil, wrapID, fmt.Errorf("key %s: %w", id, err)
		}
		if len(raw) != keyBytes || !IsEncrypted(w.Key) {
			return nil, wrapID, fmt.Errorf("key %s: %w", id, ErrCorrupt)
		}
		data = append(data, key{id, raw})
	}
	if len(data) == 0 {
		return nil, wrapID, fmt.Errorf("%w: the file contains no data key", ErrCorrupt)
	}
	return data, wrapID, nil
}

// checkNew returns an error if a file directly in dir is encrypted. It is called when dir has no keysFile, because
// newly created keys could not decrypt such a file.
func checkNew(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !e.Type().IsRegular() {
			continue
		}
		path := filepath.Join(dir, e.Name())
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		encrypted, err := StartsEncrypted(f)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		if encrypted {
			return fmt.Errorf("%s is encrypted, but the keys are missing: restore %s", path, filepath.Join(dir, keysFile))
		}
	}
	return nil
}

// writeDataKeys replaces a keysFile durably.
func writeDataKeys(path string, data, secrets Keys) error {
	file := wrappedKeys{Format: keysFormat, Wrap: secrets.IDs()[0]}
	for _, k := range data {
		wrapped, err := secrets.Seal(k.secret, k.id[:])
		if err != nil {
			return err
		}
		file.Keys = append(file.Keys, wrappedKey{k.id.String(), wrapped})
	}
	text, err := json.MarshalIndent(file, "", "  ")
	if err != nil {
		return err
	}
	return Keys(nil).WriteFile(path, text)
}
