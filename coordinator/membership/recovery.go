package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/membership/rejoin"
	"cohort/coordinator/service"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/lake"
)

// Recovery creates a new cluster from one coordinator's data directory, after the old cluster has permanently lost its
// quorum or the directory's Raft data has become corrupt. Nothing is changed until Run is called.
type Recovery struct {
	ID      string                // the coordinator that owns the directory
	Lost    []string              // IDs of the old cluster's other coordinators, which the new cluster drops
	Index   uint64                // index of the last log entry
	Written time.Time             // when that entry was written; zero if unknown
	Holds   wire.SnapshotContents // how many records the new cluster will have
	// Missing describes the data that the state refers to but that is partly or wholly missing from the directory.
	Missing []string

	// The following fields apply only if the Raft data is corrupt.
	Corruption error           // the reason why the coordinator cannot start; nil if the Raft data is intact
	Gaps       []consensus.Gap // see consensus.Salvage
	Unverified string          // see consensus.Salvage
	LosesCA    bool            // the coordinator has a certificate, but the certificate authority (CA) is lost
	UsedIndex  uint64          // the caller sets it to the last log index in the audit trail before it calls Run
	Copy       string          // the directory in which Run has kept the corrupt files

	dir      string
	replayed *consensus.Replayed
	survivor *consensus.Survivor // nil if the Raft data is corrupt
	salvage  *consensus.Salvage  // nil if the Raft data is intact
	self     consensus.Peer      // the only member after a salvage
}

// livenessTimeout bounds the check whether another coordinator is alive.
const livenessTimeout = 2 * time.Second

// PlanRecovery examines a data directory, which must not be in use. It returns an error if this coordinator and the
// live coordinators form a quorum, because the old cluster can then continue.
//
// The id argument names the coordinator that owns the directory, and may be empty if the owner can be inferred. The
// keys decrypt the directory. The caller must call Close.
func PlanRecovery(ctx context.Context, dir, id string, keys *atrest.Keyring, log *slog.Logger) (r *Recovery, err error) {
	survivor, err := consensus.OpenSurvivor(filepath.Join(dir, "raft"), WasUsed(dir), keys, log)
	switch {
	case errors.Is(err, consensus.ErrCorrupt):
		corruption := err
		r, err = planSalvage(ctx, dir, id, keys, log)
		if err != nil {
			return nil, err
		}
		r.Corruption = corruption
	case err != nil:
		return nil, err
	default:
		r, err = planIntactRecovery(ctx, dir, id, survivor, openPeers(dir, keys, log).all())
		if err != nil {
			return nil, errors.Join(err, survivor.Close())
		}
	}
	blobs, err := lake.OpenDirStore(filepath.Join(dir, "blobs"))
	if err == nil {
		r.Missing, err = missingBlobs(ctx, r.replayed.State.Read(), blobs.WithKeys(keys))
	}
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

func newRecovery(dir, id string, replayed *consensus.Replayed) *Recovery {
	return &Recovery{
		ID: id, Index: replayed.Index, Written: replayed.Written, Holds: replayed.State.Read().Contents(), dir: dir, replayed: replayed,
	}
}

// planIntactRecovery plans the recovery of a directory with intact Raft data. known has the other coordinators' addresses.
func planIntactRecovery(ctx context.Context, dir, id string, survivor *consensus.Survivor, known map[string]address) (*Recovery, error) {
	id, err := ownerOf(survivor.Members, known, id)
	if err != nil {
		return nil, err
	}
	r := newRecovery(dir, id, &survivor.Replayed)
	r.survivor = survivor
	voters := 0
	alive := []string{}
	for _, m := range survivor.Members {
		if m.Voter {
			voters++
		}
		if m.ID == id {
			continue
		}
		r.Lost = append(r.Lost, m.ID)
		if coordinatorResponds(ctx, m.ID, known[m.ID].HTTP) && m.Voter {
			alive = append(alive, m.ID)
		}
	}
	slices.Sort(r.Lost)
	slices.Sort(alive)
	if len(alive) > 0 && 2*(len(alive)+1) > voters {
		return nil, service.Conflict("recovery is not needed: %s and %s form a quorum of the %d coordinators. "+
			"Start %s normally; all acknowledged writes are safe", strings.Join(alive, " and "), id, voters, id)
	}
	return r, nil
}

// Forget adds erasure requests to the recovered state, because the lost writes may include erasures. The new cluster
// carries them out once it runs.
func (r *Recovery) Forget(students []wire.ForgottenStudent) error {
	if len(students) == 0 {
		return nil
	}
	env, err := state.Envelope(wire.CmdForgetStudents, wire.ForgetStudents{Students: students}, "recovery", "")
	if err != nil {
		return err
	}
	env.Time = time.Now().UnixMilli()
	return r.replayed.Append(env)
}

// ownerOf returns the ID of the member that owns a data directory, given the peer addresses that are saved there. If id
// is empty, the owner is the only member without a saved address, because a coordinator does not save its own.
func ownerOf(members []consensus.Member, others map[string]address, id string) (string, error) {
	var ids, unknown []string
	for _, m := range members {
		ids = append(ids, m.ID)
		if _, other := others[m.ID]; !other {
			unknown = append(unknown, m.ID)
		}
	}
	switch {
	case id != "" && !slices.Contains(ids, id):
		return "", &wire.Error{
			Code:    wire.CodeNotFound,
			Message: fmt.Sprintf("this directory's cluster has no coordinator %q; its coordinators are %s", id, strings.Join(ids, ", ")),
		}
	case id == "" && len(unknown) != 1:
		return "", &wire.Error{
			Code: wire.CodeInvalid,
			Message: fmt.Sprintf("cannot tell which coordinator (%s) owns the directory: specify the coordinator with --id",
				strings.Join(ids, ", ")),
		}
	}
	return cmp.Or(id, strings.Join(unknown, "")), nil
}

// coordinatorResponds reports whether the coordinator with the given ID responds at the API address addr.
func coordinatorResponds(ctx context.Context, id, addr string) bool {
	if addr == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, livenessTimeout)
	defer cancel()
	api := client.New([]string{addr}, client.Options{Actor: "recovery", Patience: time.Nanosecond})
	defer api.Close()
	s, err := api.Status(ctx)
	return err == nil && s.Node == id
}

// missingBlobs describes the data that v refers to but that the blob store lacks, in whole or in part. Data can be
// missing because a blob is acknowledged as soon as a majority has it, and this coordinator may get it only seconds
// later.
func missingBlobs(ctx context.Context, v *state.View, blobs lake.Blobs) (missing []string, err error) {
	seen := map[string]bool{}
	for _, ref := range v.References() {
		// Skip uploads: they are large, and the datasets contain their events.
		if seen[ref.Hash] || ref.Content == stagekind.ContentUpload || v.IsErased(ref.Hash) || v.IsWrittenOff(ref.Hash) {
			continue
		}
		seen[ref.Hash] = true
		n, err := lake.CountMissing(ctx, blobs, ref.Hash)
		if err != nil {
			return missing, err
		}
		if n > 0 {
			missing = append(missing, ref.What)
		}
	}
	return missing, nil
}

// Run makes the coordinator the only member of a new cluster, which other coordinators can join with empty data
// directories. The stream server has lost its quorum too. Its directory, which holds the job logs, is therefore moved
// to rejoin.Dir, and the server starts empty.
func (r *Recovery) Run() error {
	aside, err := r.recoverRaft()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(aside, 0o700); err != nil {
		return fmt.Errorf("archive the stream directory: %w", err)
	}
	err = os.Rename(filepath.Join(r.dir, "stream"), filepath.Join(aside, "stream"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("archive the stream directory: %w", err)
	}
	err = os.Remove(filepath.Join(r.dir, PeersFile)) // the addresses belong to the old cluster
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove the addresses of the lost coordinators: %w", err)
	}
	return nil
}

// recoverRaft converts the Raft directory, and returns the directory for the files that are set aside.
func (r *Recovery) recoverRaft() (aside string, err error) {
	if r.salvage != nil {
		return r.runSalvage()
	}
	aside = filepath.Join(r.dir, rejoin.Dir, "lost-"+cmp.Or(r.survivor.Cluster, "cluster"))
	return aside, r.survivor.Recover(r.ID)
}

// Close closes the directory's files.
func (r *Recovery) Close() error {
	if r.survivor == nil {
		return nil
	}
	return r.survivor.Close()
}
