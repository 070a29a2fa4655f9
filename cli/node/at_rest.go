package node

import (
	"fmt"
	"log/slog"

	"cohort/dataplane/atrest"
)

// checkSecret reports a secret that is missing or malformed, before anything is made on disk. Key is that
// of the node's file which names it.
func checkSecret(key string, s atrest.Setting, process string) error {
	if err := s.Check(process); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

// openKeys opens the keys of a node's data folder, which this process holds.
func openKeys(s atrest.Setting, dir, process string, log *slog.Logger) (*atrest.Keyring, error) {
	keys, err := s.Open(dir, process, log)
	if err != nil {
		return nil, fmt.Errorf("at_rest.key: %w", err)
	}
	return keys, nil
}
