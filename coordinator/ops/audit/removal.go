package audit

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/archive"
)

const (
	removalTime  = time.Minute      // how long the committed head stays at the end of the archive, waiting for the removal
	lastCopyTime = 10 * time.Second // how long archiveRest may delay a shutdown
)

// serveArchive prepares this coordinator's removal: it rotates the newest file, and archives all files. It commits the head
// even if nothing is archived, so that the cluster can name the missing lines.
func (s *Service) serveArchive(r *http.Request) (wire.AuditArchive, error) {
	if err := s.c.Trail.refuseIfStalled(); err != nil {
		return wire.AuditArchive{}, err
	}
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	head, err := s.c.Trail.rotate()
	if err != nil {
		return wire.AuditArchive{}, err
	}
	commitErr := s.commitHead(r.Context(), head)
	archiveErr := s.archiveRotated(r.Context())
	s.leavingSince = time.Now()
	if err := errors.Join(commitErr, archiveErr); err != nil {
		return wire.AuditArchive{}, err
	}
	if names := s.c.Trail.UnreadableFiles(); len(names) > 0 {
		return wire.AuditArchive{}, fmt.Errorf("cannot read %s", strings.Join(names, ", "))
	}
	return wire.AuditArchive{To: s.c.Rules.To}, nil
}

// archiveRest archives the requests that a leaving coordinator has served since serveArchive. It runs at shutdown.
func (s *Service) archiveRest(ctx context.Context) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	if s.leavingSince.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastCopyTime)
	defer cancel()
	_, err := s.c.Trail.rotate()
	if err == nil {
		err = s.archiveRotated(ctx)
	}
	if err != nil {
		s.c.Log.Error("the end of the audit trail was not archived: keep audit/ from the data directory", "error", err)
	}
}

// serveRemoved checks the trails that the cluster knows, but whose coordinators are no longer members.
func (s *Service) serveRemoved(r *http.Request) ([]wire.AuditCheck, error) {
	checks := []wire.AuditCheck{}
	for _, trail := range s.c.State.Read().AuditTrails() {
		if trail.Cluster == s.c.Consensus.Cluster() && s.isRemoved(trail.Coordinator) {
			checks = append(checks, s.checkRemoved(r.Context(), trail))
		}
	}
	return checks, nil
}

func (s *Service) isRemoved(id string) bool {
	members, err := s.c.Consensus.Members() // an error means that Raft is shutting down
	return err == nil && !slices.ContainsFunc(members, func(m consensus.Member) bool { return m.ID == id })
}

func (s *Service) checkRemoved(ctx context.Context, trail *wire.AuditTrail) wire.AuditCheck {
	check := wire.AuditCheck{Coordinator: trail.Coordinator, Head: &trail.Head}
	switch found, err := s.isArchived(ctx, trail); {
	case err != nil:
		check.Faults = []wire.AuditFault{{Time: trail.Head.Time, Text: "the archive cannot be read: " + err.Error()}}
	case found:
		check.Archive = s.c.Rules.To
	default:
		check.Faults = []wire.AuditFault{{Time: trail.Head.Time, Text: "missing: the coordinator was removed, and the end of its trail is not archived"}}
	}
	return check
}

// isArchived reports whether an archived file ends with the trail's last committed line.
func (s *Service) isArchived(ctx context.Context, trail *wire.AuditTrail) (found bool, err error) {
	if s.c.Rules.To == "" {
		return false, nil
	}
	store, err := archive.OpenStore(ctx, s.c.Rules.To)
	if err != nil {
		return false, err
	}
	defer store.Close() //nolint:errcheck // read only
	err = store.List(ctx, trail.Coordinator+"/", func(name string, _ int64) {
		found = found || strings.HasSuffix(name, copySuffix(trail.Head.Hash))
	})
	return found, err
}
