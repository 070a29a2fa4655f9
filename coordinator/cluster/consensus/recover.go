package consensus

import (
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

// Replayed is the result of replaying a member's log outside a cluster.
type Replayed struct {
	Members []Member     // from the newest configuration in the directory
	Index   uint64       // index of the last log entry
	Written time.Time    // when the leader wrote that entry; zero if unknown
	State   *state.Store // the state after the last log entry

	term     uint64      // term of the last log entry
	appended []*raft.Log // the entries of Append
}

func (r *Replayed) advance(entry *raft.Log) {
	r.Index = entry.Index
	r.term = entry.Term
	r.Written = entry.AppendedAt
}

// Append applies a further command to State. The command is stored only when the directory is recovered.
func (r *Replayed) Append(env wire.Envelope) error {
	data, err := state.Encode(env)
	if err != nil {
		return err
	}
	entry := &raft.Log{Index: r.Index + 1, Term: r.term, Type: raft.LogCommand, Data: data, AppendedAt: time.UnixMilli(env.Time)}
	if err := r.State.Apply(entry.Index, env).Err(); err != nil {
		return err
	}
	r.advance(entry)
	r.appended = append(r.appended, entry)
	return nil
}

// Survivor is the Raft directory of one member of a cluster that has permanently lost its quorum. No Node may use the
// directory while a Survivor is open.
type Survivor struct {
	Replayed
	Cluster string // the cluster's name

	stores stores
	log    *slog.Logger
}

// OpenSurvivor reads a member's directory and replays its log up to the last entry, including entries that the member
// does not know to be committed. It changes no data. The caller must call Close.
//
// The error wraps ErrCorrupt if the log or a needed snapshot is corrupt; see ReadSalvage. For the used argument, see
// Config.Used.
func OpenSurvivor(dir string, used bool, keys *atrest.Keyring, log *slog.Logger) (s *Survivor, err error) {
	if err := verifyLog(dir, used); err != nil {
		return nil, err
	}
	s = &Survivor{Replayed: Replayed{State: state.New()}, log: log}
	if s.stores, err = openStores(Config{Dir: dir, Keys: keys, Logger: log}); err != nil {
		return nil, err
	}
	if err := s.read(); err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", dir, err), s.Close())
	}
	return s, nil
}

// Close closes the directory's files.
func (s *Survivor) Close() error { return s.stores.file.Close() }

func (s *Survivor) read() error {
	name, err := s.stores.stable.Get([]byte(keyCluster))
	if err != nil && err.Error() != errNotFound.Error() {
		return err
	}
	s.Cluster = string(name)
	if err := s.replay(); err != nil {
		return err
	}
	_, transport := raft.NewInmemTransport("")
	config, err := raft.GetConfiguration(s.config("survivor"), &fsm{state: state.New()},
		s.stores.logs, s.stores.stable, s.stores.snapshots, transport)
	if err != nil {
		return err
	}
	s.Members = membersOf(config)
	return nil
}

// replay loads the newest snapshot that can be read and applies all log entries after it.
// raft.RecoverCluster does the same, so State is what Recover will keep.
func (s *Survivor) replay() error {
	replica := &fsm{state: s.State}
	all, err := s.stores.snapshots.List() // newest first
	if err != nil {
		return err
	}
	newest := slices.IndexFunc(all, func(m *raft.SnapshotMeta) bool {
		_, r, err := s.stores.snapshots.Open(m.ID)
		return err == nil && replica.Restore(r) == nil
	})
	if newest < 0 && len(all) > 0 {
		return errors.New("none of the Raft snapshots can be read")
	}
	if newest >= 0 {
		s.Index = all[newest].Index
		s.term = all[newest].Term
	}
	last, err := s.stores.logs.LastIndex()
	if err != nil {
		return err
	}
	for s.Index < last {
		var entry raft.Log
		if err := s.stores.logs.GetLog(s.Index+1, &entry); err != nil {
			return err
		}
		if entry.Type == raft.LogCommand {
			replica.Apply(&entry)
		}
		s.advance(&entry)
	}
	return nil
}

func (s *Survivor) config(id string) *raft.Config {
	c := raftConfig(Config{ID: id, Timings: DefaultTimings(), Logger: s.log})
	return c
}

// Recover converts the directory into a new cluster that keeps the state and has id as its only member. The cluster
// gets a new name, so that it rejects connections from members of the old cluster.
func (s *Survivor) Recover(id string) error {
	k := slices.IndexFunc(s.Members, func(m Member) bool { return m.ID == id })
	if k < 0 {
		return fmt.Errorf("recover: %s is not a member of the cluster", id)
	}
	// Change the name first. Otherwise, a crash could leave a single voter with the old name, which could overwrite the
	// old members' logs.
	err := errors.Join(
		s.stores.stable.Set([]byte(keyCluster), []byte(rand.Text())),
		s.stores.stable.Set([]byte(keyProvisional), nil),
		s.stores.stable.SetUint64([]byte(keyRejoined), 0),
	)
	if err != nil {
		return fmt.Errorf("recover: store the cluster's identity: %w", err)
	}
	if err := s.stores.file.StoreLogs(s.appended); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	_, transport := raft.NewInmemTransport(raft.ServerAddress(s.Members[k].Addr))
	err = raft.RecoverCluster(s.config(id), &fsm{state: state.New()},
		s.stores.logs, s.stores.stable, s.stores.snapshots, transport, votersOf([]Peer{s.Members[k].Peer}))
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	return nil
}
