package backup

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/featurelevel"
)

// serveSnapshot streams everything that the cluster has acknowledged, except the content of blobs. The response
// consists of a wire.SnapshotPoint as one JSON line, one line per blob hash, and then the state.
func (s *Service) serveSnapshot(w http.ResponseWriter, r *http.Request) error {
	if s.Files == nil {
		return service.Conflict("coordinator %s has no local blob store, so it cannot list blobs", s.ID)
	}
	if err := s.Barrier(r.Context()); err != nil {
		return err
	}
	s.Hold(holdTime) // suspend garbage collection while the client downloads the blobs listed below
	v := s.State.Read()
	// After Sync this node has every blob that the state refers to, so its own list is complete.
	if err := s.Files.Sync(r.Context()); err != nil {
		return err
	}
	hashes, err := s.ownBlobs()
	if err != nil {
		return err
	}
	hashes = s.Select(r.Context(), v, hashes)
	point := wire.SnapshotPoint{
		Taken: time.Now().UnixMilli(), Cluster: s.Cluster(), Version: s.Version,
		Level: v.Level(), Index: v.Index(), Contents: v.Contents(), Blobs: len(hashes),
	}
	for _, c := range v.Checkpoints() {
		point.Checkpoints = append(point.Checkpoints, c.Hash)
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	if err := writeSnapshot(w, point, hashes, v); err != nil {
		s.Log.Warn("sending a snapshot was interrupted", "error", err)
		panic(http.ErrAbortHandler) // cuts the connection, so that the client sees an incomplete response
	}
	return nil
}

func writeSnapshot(w io.Writer, point wire.SnapshotPoint, hashes []string, v *state.View) error {
	b := bufio.NewWriter(w)
	err := json.NewEncoder(b).Encode(point)
	for _, hash := range hashes {
		if err != nil {
			return err
		}
		_, err = b.WriteString(hash + "\n")
	}
	if err == nil {
		_, err = v.WriteBackup(b)
	}
	return errors.Join(err, b.Flush())
}

// ownBlobs returns the hashes of the blobs in this coordinator's own store.
func (s *Service) ownBlobs() (all []string, err error) {
	const pageSize = 10_000
	for after := ""; ; after = all[len(all)-1] {
		page, err := s.Files.Own.List(after, pageSize)
		if err != nil || len(page) == 0 {
			return all, err
		}
		all = append(all, page...)
	}
}

// serveSaved returns a handler that records a backup in the state, for use by metrics and alerts.
func (s *Service) serveSaved(command wire.Number) route.Handler {
	return route.JSON(func(r *http.Request, b wire.Backup) (wire.SubmitReply, error) {
		s.Hold(0)
		out, err := s.Commit(r.Context(), command, wire.PutBackup{Backup: b})
		if err != nil {
			return wire.SubmitReply{}, err
		}
		return wire.SubmitReply{Index: out.Index}, nil
	})
}

// checkEmpty returns an error unless the state is empty: a snapshot must not replace anything that
// the cluster has acknowledged.
func (s *Service) checkEmpty() error {
	v := s.State.Read()
	if v.Empty() {
		return nil
	}
	c := v.Contents()
	return service.Conflict("a snapshot can only be restored into an empty cluster, but this cluster has %d jobs, %d schedules, "+
		"%d model versions and %d attempts: start the coordinators with new data directories",
		c.Jobs, c.Schedules, c.Versions, c.Attempts)
}

// serveRestore replaces the state of an empty cluster with the state in the request body. With ?check=true it only
// checks that the cluster is empty.
func (s *Service) serveRestore(w http.ResponseWriter, r *http.Request) error {
	if err := s.checkEmpty(); err != nil {
		return err
	}
	if r.URL.Query().Get("check") == "true" {
		return route.WriteJSON(w, 0, wire.RestoreReply{Index: s.State.Read().Index()})
	}
	index, err := strconv.ParseUint(r.URL.Query().Get("index"), 10, 64)
	if err != nil {
		return service.Invalid("parameter \"index\" must be the snapshot's Raft index, a non-negative integer")
	}
	reply, err := s.restore(r.Context(), r.Body, index, r.URL.Query().Get("sha256"))
	if err != nil {
		return err
	}
	return route.WriteJSON(w, 0, reply)
}

// restore installs a snapshot as the state of all members. The snapshot's SHA-256 must equal hash. restore first
// validates the snapshot by loading it from a temporary file, because Raft terminates a process that cannot load its
// state.
func (s *Service) restore(
	ctx context.Context, from io.Reader, index uint64, hash string,
) (reply wire.RestoreReply, err error) {
	sum := sha256.New()
	next := state.New()
	f, err := atrest.CopyToTemp(s.DataDir, io.TeeReader(from, sum))
	if err != nil {
		return reply, fmt.Errorf("write the snapshot to a temporary file: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if got := hex.EncodeToString(sum.Sum(nil)); got != hash {
		return reply, &wire.Error{
			Code: wire.CodeInvalid, Message: fmt.Sprintf("the uploaded state has the hash %s, not %s", got, hash),
		}
	}
	if err := next.Restore(f.Reader()); err != nil {
		return reply, &wire.Error{Code: wire.CodeInvalid, Message: err.Error()}
	}
	if err := s.migrate(next); err != nil {
		return reply, err
	}
	if err := s.reapplyErasures(next); err != nil {
		return reply, err
	}
	v := next.Read()
	for _, c := range s.Coordinators() {
		if c.Voter && c.Level < v.Level() {
			return reply, service.Conflict("the snapshot has feature level %d, but coordinator %s supports level %d: upgrade the coordinator",
				v.Level(), c.ID, c.Level)
		}
	}
	if err := s.markNodesDown(next); err != nil {
		return reply, err
	}
	merged, err := s.mergeRestored(next.Read())
	if err != nil {
		return reply, err
	}
	defer func() { err = errors.Join(err, merged.Close()) }()
	if err := s.Restore(ctx, merged.Reader(), index, merged.Size(), s.checkEmpty); err != nil {
		return reply, err
	}
	if _, err := s.Confirm(); err != nil {
		return reply, err
	}
	s.Log.Info("a snapshot was restored", "index", index, "bytes", f.Size())
	return wire.RestoreReply{Index: index, StateHash: v.Hash(), Contents: v.Contents()}, nil
}

// migrate raises an outdated feature level before the restored state is installed, so that no coordinator runs at that level.
func (s *Service) migrate(restored *state.Store) error {
	if !featurelevel.IsOutdated(restored.Read().Level()) {
		return nil
	}
	return s.applyTo(restored, wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.Newest})
}

// reapplyErasures applies this cluster's erasure requests to a restored state, which may still contain students who were
// erased after the backup was taken.
func (s *Service) reapplyErasures(restored *state.Store) error {
	var c wire.ForgetStudents
	for _, s := range s.State.Read().ForgottenStudents(nil) {
		c.Students = append(c.Students, *s)
	}
	if len(c.Students) == 0 {
		return nil
	}
	return s.applyTo(restored, wire.CmdForgetStudents, c)
}

// markNodesDown marks the workers in a restored state as down until they register with this cluster. They may still be
// serving their original cluster, or another program may now listen at their addresses.
func (s *Service) markNodesDown(restored *state.Store) error {
	for _, n := range restored.Read().Nodes(nil) {
		if n.Status == wire.NodeDown {
			continue
		}
		c := wire.SetNodeStatus{Node: n.ID, Status: wire.NodeDown, Reason: "has not registered since the snapshot was restored"}
		if err := s.applyTo(restored, wire.CmdNodeStatus, c); err != nil {
			return err
		}
	}
	return nil
}

// applyTo applies a command to a restored state that is not installed yet.
func (s *Service) applyTo(restored *state.Store, n wire.Number, body any) error {
	env, err := state.Envelope(n, body, "leader", "")
	if err != nil {
		return err
	}
	env.Time = s.Now().UnixMilli()
	return restored.Apply(restored.Read().Index(), env).Err()
}

// mergeRestored writes the restored state v to a temporary file. It adds the records of the current state that must
// survive a restore; see state.View.WriteRestored.
func (s *Service) mergeRestored(v *state.View) (*atrest.Temp, error) {
	r, w := io.Pipe()
	go func() {
		_, err := v.WriteRestored(w, s.State.Read())
		w.CloseWithError(err) //nolint:errcheck // always nil
	}()
	merged, err := atrest.CopyToTemp(s.DataDir, r)
	r.Close() //nolint:errcheck // always nil; unblocks the writer after an error
	if err != nil {
		return nil, fmt.Errorf("write the snapshot to a temporary file: %w", err)
	}
	return merged, nil
}
