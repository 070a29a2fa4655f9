package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"cohort/coordinator/ops/backup"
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

// checkBackupKey returns an error if the key of the scheduled backups is missing or malformed.
func checkBackupKey(b backup.Schedule) error {
	return checkSecret("backup.key", atrest.Setting{Key: b.KeyReference()}, "coordinator")
}

// checkEncryption returns an error if a secret is unusable, or if the coordinator is about to encrypt its data directory without a
// choice for its backups. It runs before the directory gets its keys, so that the next start fails too. An encrypted directory always
// starts, because a package upgrade restarts it unattended.
func (c Coordinator) checkEncryption() error {
	if c.AtRest.Key != "" && c.Backups.OmitsKey() && atrest.LacksKeys(c.DataDir) {
		return backup.ErrKeyRequired
	}
	return errors.Join(checkSecret("at_rest.key", c.AtRest, "coordinator"), checkBackupKey(c.Backups))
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
