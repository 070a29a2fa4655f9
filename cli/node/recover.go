package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"cohort/coordinator/membership"
	"cohort/coordinator/ops/audit"
	"cohort/dataplane/atrest"
)

// Recovery is a planned recovery of a coordinator. It holds the lock on the coordinator's data directory.
type Recovery struct {
	*membership.Recovery
	lock  *Directory
	audit audit.Config
}

// PlanRecovery locks a coordinator's data directory, and determines what a cluster recovered from only that directory
// would contain. See membership.PlanRecovery.
func PlanRecovery(ctx context.Context, dir, id string, secret atrest.Setting, log *slog.Logger) (*Recovery, error) {
	lock, err := Lock(dir)
	if err != nil {
		return nil, err
	}
	keys, err := secret.OpenExisting(dir, "process", log)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("--key-file: %w", err), lock.Close())
	}
	r, err := membership.PlanRecovery(ctx, dir, id, keys, log)
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return &Recovery{r, lock, audit.Config{Dir: filepath.Join(dir, "audit"), Node: r.ID, Logger: log}}, nil
}

// Run carries out the recovery. See membership.Recovery.Run.
func (r *Recovery) Run() error {
	if r.Corruption != nil {
		trail, err := audit.Open(r.audit)
		if err != nil {
			return err
		}
		r.UsedIndex, err = trail.MarkPosition()
		if err := errors.Join(err, trail.Close()); err != nil {
			return fmt.Errorf("read the audit trail: %w", err)
		}
	}
	return r.Recovery.Run()
}

// Close closes the recovery and unlocks the data directory.
func (r *Recovery) Close() error { return errors.Join(r.Recovery.Close(), r.lock.Close()) }
