package membership

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cohort/coordinator/auth/pki"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/membership/rejoin"
	"cohort/coordinator/service"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/badblock"
	"cohort/dataplane/storage/durable"
)

// WasUsed reports whether a data directory has an attempt index or an audit trail. A coordinator creates them only
// after its Raft log is on disk, so they prove that a missing log was lost. Blobs and keys prove nothing, because they
// stay when a provisional cluster is set aside.
func WasUsed(dir string) bool {
	if dir == "" {
		return false
	}
	isFile := func(e fs.DirEntry) bool { return e.Type().IsRegular() }
	for _, name := range []string{"gateway", "audit"} {
		entries, _ := os.ReadDir(filepath.Join(dir, name)) // an unreadable directory is reported when it is opened
		if slices.ContainsFunc(entries, isFile) {
			return true
		}
	}
	return false
}

// planSalvage plans the recovery of a directory with corrupt Raft data. It fails if another coordinator responds,
// because that coordinator has intact data.
func planSalvage(ctx context.Context, dir, id string, keys *atrest.Keyring, log *slog.Logger) (*Recovery, error) {
	known := openPeers(dir, keys, log).all()
	for _, other := range slices.Sorted(maps.Keys(known)) {
		if other != id && coordinatorResponds(ctx, other, known[other].HTTP) {
			return nil, service.Conflict("the Raft data in %s is corrupt, but coordinator %s is running. Start this coordinator normally: "+
				"it repairs itself once the others have a quorum. If they never will, recover from the directory of %s", dir, other, other)
		}
	}
	salvage, err := consensus.ReadSalvage(filepath.Join(dir, "raft"), keys, log)
	if err != nil {
		return nil, err
	}
	members := salvage.Members
	if len(members) == 0 && id == "" {
		return nil, service.Invalid("the corrupt Raft data does not say which coordinator owns %s: specify the coordinator with --id", dir)
	}
	// Lost entries may have added this coordinator. Its Raft address is stored when the next coordinator joins.
	isOwner := func(m consensus.Member) bool { return m.ID == id }
	mayBeUnlisted := len(members) == 0 || len(known) > 0
	if id != "" && mayBeUnlisted && !slices.ContainsFunc(members, isOwner) {
		members = append(members, consensus.Member{Peer: consensus.Peer{ID: id, Addr: id}})
	}
	id, err = ownerOf(members, known, id)
	if err != nil {
		return nil, err
	}
	r := newRecovery(dir, id, &salvage.Replayed)
	r.Gaps = salvage.Gaps
	r.Unverified = salvage.Unverified
	r.LosesCA = pki.Exists(dir) && len(salvage.State.Read().Authorities(nil)) == 0
	r.salvage = salvage
	r.self = members[slices.IndexFunc(members, isOwner)].Peer
	for _, m := range members {
		known[m.ID] = address{}
	}
	delete(known, id)
	r.Lost = slices.Sorted(maps.Keys(known))
	return r, nil
}

// runSalvage keeps a copy of the corrupt Raft directory, and replaces its content with the salvaged state. It returns
// the directory that holds the copy, where rejoin.EraseAttempts finds it.
func (r *Recovery) runSalvage() (aside string, err error) {
	parent := filepath.Join(r.dir, rejoin.Dir)
	if err := durable.MakeDir(parent); err != nil {
		return "", fmt.Errorf("keep a copy of the corrupt files: %w", err)
	}
	aside, err = os.MkdirTemp(parent, time.Now().UTC().Format("corrupt-20060102-"))
	if err == nil {
		r.Copy = filepath.Join(aside, "raft")
		err = errors.Join(copyTree(filepath.Join(r.dir, "raft"), r.Copy), durable.SyncDir(parent))
	}
	if err != nil {
		return "", fmt.Errorf("keep a copy of the corrupt files: %w", errors.Join(err, os.RemoveAll(aside)))
	}
	// The attempt index may hold lost attempts at positions that other attempts will take. It is rebuilt at startup.
	if err := removeFiles(filepath.Join(r.dir, "gateway")); err != nil {
		return "", fmt.Errorf("remove the attempt index: %w", err)
	}
	return aside, r.salvage.Replace(r.self, r.UsedIndex)
}

// copyTree durably copies a directory byte for byte, so encrypted files stay encrypted. A missing directory counts as
// empty.
func copyTree(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := durable.MakeDir(to); err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() == "lost+found" { // the directory is a mount point, and only root may read this entry
			continue
		}
		copyEntry := copyFile
		if e.IsDir() {
			copyEntry = copyTree
		}
		if err := copyEntry(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// originalSuffix is the name suffix of the hard link that keeps a file with bad blocks.
const originalSuffix = ".original"

// copyFile durably copies a file, with zeros in place of its bad blocks. It then also keeps the original file, because
// the blocks may become readable again, for example after a cable is replaced.
func copyFile(from, to string) error {
	complete := false
	err := durable.Replace(durable.OS{}, to, func(w io.Writer) (err error) {
		complete, err = badblock.CopyFile(w, from)
		return err
	})
	if err != nil || complete {
		return err
	}
	_ = os.Link(from, to+originalSuffix) // impossible across file systems; the copy has every readable byte
	return durable.SyncDir(filepath.Dir(to))
}

// removeFiles durably removes the files in a directory. It keeps the directory, which may be a mount point.
func removeFiles(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if !e.IsDir() {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return errors.Join(err, durable.SyncDir(dir))
}
