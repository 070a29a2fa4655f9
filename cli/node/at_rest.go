package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"cohort/dataplane/atrest"
)

// checkSecret returns an error if a secret is missing or malformed. It runs before anything is created on disk. key is
// the secret's configuration key.
func checkSecret(key string, s atrest.Setting, process string) error {
	if err := s.Check(process); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

// openKeys opens the keyring of a node's data directory. The caller must hold the directory's lock.
func openKeys(s atrest.Setting, dir, process string, log *slog.Logger) (*atrest.Keyring, error) {
	keys, err := s.Open(dir, process, log)
	if _, isCorrupt := errors.AsType[*json.SyntaxError](err); isCorrupt {
		return nil, fmt.Errorf("the keys of the data directory are corrupt: %w; restore %s from a copy, or start with an empty data "+
			"directory. A single coordinator then needs a backup: see \"cohort docs backup\"", err, filepath.Join(dir, "keys.json"))
	}
	if err != nil {
		return nil, fmt.Errorf("at_rest.key: %w", err)
	}
	return keys, nil
}
