package backup

import (
	"context"
	"errors"
	"time"

	"cohort/dataplane/atrest"
)

// NoKey is the value of Schedule.Key that chooses unencrypted snapshots.
const NoKey = "none"

// ErrKeyRequired means that a coordinator encrypts its data directory, but its schedule does not say how to encrypt snapshots.
var ErrKeyRequired = errors.New("at_rest does not encrypt backups: " +
	"set backup.key to a secret reference, or to none for unencrypted backups")

// Schedule says where the leader saves snapshots of the cluster, and how often.
type Schedule struct {
	To    string // directory or bucket URL; empty disables scheduled backups
	Every time.Duration
	Keep  time.Duration // retention period (see Prune); 0 means forever
	Key   string        // secret reference to the encryption key, NoKey, or empty
}

// OmitsKey reports whether backups are scheduled with neither a key nor NoKey.
func (s Schedule) OmitsKey() bool { return s.To != "" && s.Key == "" }

// KeyReference returns the secret reference to the encryption key, or "" if snapshots are not encrypted.
func (s Schedule) KeyReference() string {
	if s.Key == NoKey {
		return ""
	}
	return s.Key
}

// keys reads the encryption keys. It returns nil if encryption is disabled.
func (s Schedule) keys() (atrest.Keys, error) {
	if s.KeyReference() == "" {
		return nil, nil
	}
	return atrest.ReadKeys(s.Key, "coordinator")
}

// checkContinues returns ErrKeyRequired unless the schedule's location has an unencrypted snapshot.
func (s Schedule) checkContinues(ctx context.Context) error {
	from, err := Open(ctx, DirLocation(s.To), nil)
	if err != nil {
		return err
	}
	defer from.Close() //nolint:errcheck // read only
	names, err := listReadable(ctx, from)
	if err == nil && len(names) == 0 {
		return ErrKeyRequired
	}
	return err
}
