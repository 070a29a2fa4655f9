// Package consensus replicates the cluster state with Raft (hashicorp/raft). The leader proposes
// commands, and every member applies the committed commands to its state.Store.
package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
)

// Errors of proposals.
var (
	// ErrNotLeader means that another node leads, or none. Nothing was proposed.
	ErrNotLeader = errors.New("this coordinator is not the leader")
	// ErrBusy means that the leader's queue is full. Nothing was proposed.
	ErrBusy = errors.New("the leader is overloaded: too many commands are queued")
	// ErrUnknown means that this node lost the leadership before the command was committed:
	// it may or may not be committed later. Repeat it with the same request id.
	ErrUnknown = errors.New("leadership was lost, so it is unknown whether the command was committed")

	errRaft = errors.New("consensus") // any other error of raft
)

// Peer is a member's id and the address of its Raft transport.
type Peer struct{ ID, Addr string }

// Config describes a member of the Raft cluster.
type Config struct {
	ID        string
	Dir       string // folder of the log and the snapshots; empty: in memory, for simulations
	Transport raft.Transport
	Bootstrap []Peer // voters of a new cluster; ignored once the member has a log
	Timings   Timings
	Snapshots Snapshots       // zero: DefaultSnapshots
	Keys      *atrest.Keyring // encrypt the log and the snapshots in Dir; nil: they are plain
	State     *state.Store    // that committed commands are applied to
	Logger    *slog.Logger

	WrapStores WrapStores // nil: the stores are used as they are
}

// WrapStores returns stores that Raft uses in place of a member's own. Simulations make disks slow
// with it.
type WrapStores = func(raft.LogStore, raft.StableStore, raft.SnapshotStore) (raft.LogStore, raft.StableStore, raft.SnapshotStore)

// Snapshots says when the state is saved and the log before it is deleted.
type Snapshots struct {
	Every  time.Duration // how often After is checked
	After  uint64        // a snapshot is taken once so many entries follow the last one
	Keep   uint64        // entries before the snapshot that stay, for followers that lag a little
	Replay time.Duration // a snapshot is taken once a start would apply the log for so long; 0: only After counts
}

// DefaultSnapshots returns settings with which a member that was killed applies the log in about a second.
func DefaultSnapshots() Snapshots {
	return Snapshots{Every: 2 * time.Minute, After: 16384, Keep: 8192, Replay: time.Second}
}

// Validate reports every fault of the configuration, joined into one error.
func (c Config) Validate() error {
	var faults []error
	need := func(ok bool, what string) {
		if !ok {
			faults = append(faults, errors.New("consensus: "+what))
		}
	}
	need(c.ID != "", "id is missing")
	need(c.Transport != nil, "transport is missing")
	need(c.State != nil && c.Logger != nil, "state or logger is missing")
	t := c.Timings
	need(t.Heartbeat > 0 && t.Election > 0 && t.Lease > 0 && t.Commit > 0, "every timeout must be positive")
	need(t.Election >= t.Heartbeat, "the election timeout is shorter than the heartbeat timeout")
	need(t.Lease <= t.Heartbeat, "the leader lease is longer than the heartbeat timeout")
	return errors.Join(faults...)
}

// Node is a running member of the Raft cluster. Its methods may be called from any goroutine.
// Those that take a context block until Raft has answered, the context ends or the node closes.
type Node struct {
	raft       *raft.Raft
	fsm        *fsm
	state      *state.Store
	logs       raft.LogStore
	file       *store // of the log, in dir; nil in memory
	dir        string
	compacting sync.Mutex    // held by Compact
	down       chan struct{} // closed when raft has shut down
	stopped    chan struct{} // closed when Close begins
	loops      sync.WaitGroup
	once       sync.Once // closes down
	onceStop   sync.Once // closes stopped
	operations *operations
	leaderTerm *leaderTerm
	caughtUp   atomic.Bool // see CaughtUp
	ballast    ballast     // until caughtUp

	// proposing is read-locked while a command is being committed. Restore locks it for
	// writing, so that no command is committed while the state is replaced.
	proposing sync.RWMutex

	commitSeconds prometheus.Histogram

	elections *elections
	cluster   *cluster
	addresses *addresses // of the transport; nil: an in-memory transport, which has none
}

const (
	// logFile is the file of the log and of Raft's durable values.
	logFile = "log.db"
	// keepSnapshots is how many snapshots stay on disk.
	keepSnapshots = 2
	// cachedEntries is how many of the newest log entries stay in memory: they are about to
	// be sent to the followers.
	cachedEntries = 512
)

// stores are Raft's stores of one member.
type stores struct {
	logs      raft.LogStore
	stable    raft.StableStore
	snapshots raft.SnapshotStore
	file      *store // of logs and stable; nil in memory
}

func openStores(c Config) (stores, error) {
	if c.Dir == "" {
		mem := raft.NewInmemStore()
		return stores{mem, mem, raft.NewInmemSnapshotStore(), nil}, nil
	}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return stores{}, fmt.Errorf("make raft folder: %w", err)
	}
	log, err := openStore(filepath.Join(c.Dir, logFile), c.Keys)
	if err != nil {
		return stores{}, err
	}
	snaps, err := openSnapshots(c)
	if err != nil {
		return stores{}, errors.Join(err, log.Close())
	}
	cache, err := raft.NewLogCache(cachedEntries, log)
	if err != nil {
		return stores{}, errors.Join(fmt.Errorf("cache raft log: %w", err), log.Close())
	}
	return stores{cache, log, snaps, log}, nil
}

// encryptOldFiles encrypts what was written to the folder without keys.
func encryptOldFiles(c Config) error {
	if c.Dir == "" || c.Keys == nil {
		return nil
	}
	if err := encryptLog(filepath.Join(c.Dir, logFile), c.Keys); err != nil {
		return err
	}
	snaps, err := openSnapshots(c)
	if err != nil {
		return err
	}
	return snaps.encryptOld(c.Transport, c.Logger)
}

// Open starts a member. One that has a log continues from it. One without a log forms a new
// cluster with the voters of Bootstrap; if there are none, it waits until a cluster adds it.
// On an error the log is closed again; the transport stays the caller's to close.
func Open(c Config) (*Node, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if c.Dir != "" {
		if err := removeUnfinished(c.Dir); err != nil {
			return nil, err
		}
	}
	if err := encryptOldFiles(c); err != nil {
		return nil, err
	}
	s, err := openStores(c)
	if err != nil {
		return nil, err
	}
	if c.WrapStores != nil {
		s.logs, s.stable, s.snapshots = c.WrapStores(s.logs, s.stable, s.snapshots)
	}
	n := &Node{fsm: &fsm{state: c.State}, state: c.State, logs: s.logs, file: s.file, dir: c.Dir, operations: newOperations(), down: make(chan struct{}), stopped: make(chan struct{})}
	n.commitSeconds = newCommitSeconds()
	fail := func(err error) (*Node, error) { return nil, errors.Join(err, n.closeLog()) }
	conf := raftConfig(c)
	n.elections = &elections{log: c.Logger}
	if c.Dir != "" {
		n.elections.pauses = watchPauses()
	}
	conf.Logger = adaptLogger(c.Logger, n.elections)
	hasState, err := raft.HasExistingState(s.logs, s.stable, s.snapshots)
	if err != nil {
		return fail(fmt.Errorf("read raft log: %w", err))
	}
	if n.cluster, err = openCluster(s.stable, hasState, c.Bootstrap); err != nil {
		return fail(err)
	}
	t, overNetwork := c.Transport.(*transport)
	if overNetwork {
		t.stream.cluster.Store(n.cluster)
		n.addresses = t.addresses
		t.quiet.stopped, t.pauses = n.stopped, n.elections.pauses
		s.logs = watchedLog{s.logs, t.quiet}
	}
	if !hasState && len(c.Bootstrap) > 0 {
		if err := raft.BootstrapCluster(conf, s.logs, s.stable, s.snapshots, c.Transport, votersOf(c.Bootstrap)); err != nil {
			return fail(fmt.Errorf("bootstrap: %w", err))
		}
	}
	if hasState && c.Dir != "" {
		n.ballast.take()
	}
	n.raft, err = raft.NewRaft(conf, n.fsm, s.logs, s.stable, s.snapshots, c.Transport)
	if err != nil {
		return fail(fmt.Errorf("start raft: %w", err))
	}
	if overNetwork {
		t.acknowledgeHeartbeats(n.raft, conf)
	}
	n.elections.raft.Store(n.raft)
	n.leaderTerm = watchLeaderTerm(n.raft)
	if limit := cmp.Or(c.Snapshots, DefaultSnapshots()).Replay; c.Dir != "" && limit > 0 {
		n.loops.Go(func() { n.boundReplay(limit) })
	}
	return n, nil
}

func raftConfig(c Config) *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(c.ID)
	conf.HeartbeatTimeout, conf.ElectionTimeout = c.Timings.Heartbeat, c.Timings.Election
	conf.LeaderLeaseTimeout, conf.CommitTimeout = c.Timings.Lease, c.Timings.Commit
	conf.Logger = adaptLogger(c.Logger, nil)
	snaps := cmp.Or(c.Snapshots, DefaultSnapshots())
	conf.SnapshotInterval, conf.SnapshotThreshold, conf.TrailingLogs = snaps.Every, snaps.After, snaps.Keep
	return conf
}

func votersOf(peers []Peer) raft.Configuration {
	var c raft.Configuration
	for _, p := range peers {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Addr)})
	}
	return c
}

// enqueueTimeout bounds the wait for a place in the leader's queue.
const enqueueTimeout = 10 * time.Second

// Propose commits a command, applies it to this node's state and returns its outcome. Only the
// leader can commit; other members return ErrNotLeader. A command above the state's feature
// level is refused, since a voter with an older binary might not know it. The command gets the
// address that the request of ctx came from (access.Of).
func (n *Node) Propose(ctx context.Context, env wire.Envelope) (wire.Outcome, error) {
	need, have := max(env.Number.Level(), env.Needs), n.state.Read().Level()
	if env.From = access.Of(ctx).From; have < wire.CmdPutAudit.Level() {
		env.From = ""
	}
	if need > have {
		return wire.Outcome{}, &wire.Error{
			// Clients retry after this code: the level of a new cluster rises as soon as all
			// voters have reported theirs.
			Code: wire.CodeNoLeader,
			Message: fmt.Sprintf("command %d requires feature level %d, but the cluster is at level %d: "+
				"upgrade all coordinators, then run \"cohort operator upgrade finish\"", env.Number, need, have),
		}
	}
	entry, err := state.Encode(env)
	if err != nil {
		return wire.Outcome{}, err
	}
	n.proposing.RLock()
	defer n.proposing.RUnlock()
	var f raft.ApplyFuture
	began := time.Now()
	err = n.await(ctx, func() raft.Future {
		f = n.raft.Apply(entry, enqueueTimeout)
		return f
	})
	if errors.Is(err, errRaft) { // the log could not be written, as on a full disk: raft then gives up the leadership
		err = fmt.Errorf("%w: %w", ErrUnknown, err)
	}
	if err != nil {
		return wire.Outcome{}, err
	}
	n.commitSeconds.Observe(time.Since(began).Seconds())
	out, ok := f.Response().(wire.Outcome)
	if !ok {
		return wire.Outcome{}, fmt.Errorf("consensus: a command returned the unexpected type %T", f.Response())
	}
	return out, nil
}

// await starts a Raft operation, waits for its result, and returns one of this package's errors or
// that of ctx.
func (n *Node) await(ctx context.Context, start func() raft.Future) error {
	done, ok := n.operations.begin(start)
	if !ok {
		return ErrNotLeader
	}
	select {
	case err := <-done:
		return translateRaftError(err)
	case <-n.down:
		return ErrUnknown
	case <-ctx.Done():
		return ctx.Err()
	}
}

// translateRaftError returns this package's error for one of raft's.
func translateRaftError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress),
		errors.Is(err, raft.ErrRaftShutdown):
		return ErrNotLeader
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return ErrBusy
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrAbortedByRestore):
		return ErrUnknown
	}
	return fmt.Errorf("%w: %w", errRaft, err)
}

// VerifyLeader confirms with a majority that this node leads now.
func (n *Node) VerifyLeader(ctx context.Context) error { return n.await(ctx, n.raft.VerifyLeader) }

// Barrier waits until every command that was committed before the call is applied to this
// node's state. Only the leader can do this.
func (n *Node) Barrier(ctx context.Context) error {
	return n.await(ctx, func() raft.Future { return n.raft.Barrier(enqueueTimeout) })
}

// Leader returns the id and the Raft address of the leader that this node knows; both are
// empty if it knows none.
func (n *Node) Leader() (id, addr string) {
	a, i := n.raft.LeaderWithID()
	return string(i), string(a)
}

// IsLeader reports whether this node thinks that it leads.
func (n *Node) IsLeader() bool { return n.raft.State() == raft.Leader }

// Term returns Raft's current term. Any two leaderships have different terms.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() }

// Changes returns a channel that receives true when this node becomes the leader and false
// when it stops being it. Only the newest change is buffered, so raft never waits for the reader.
func (n *Node) Changes() <-chan bool { return n.raft.LeaderCh() }

// Close stops the member, and closes its transport and its log.
func (n *Node) Close() error {
	n.onceStop.Do(func() { close(n.stopped) })
	n.loops.Wait()
	n.operations.close()
	err := n.raft.Shutdown().Error()
	n.leaderTerm.close()
	n.once.Do(func() { close(n.down) })
	return errors.Join(err, n.closeLog())
}

// closeLog closes what Open has opened before raft.
func (n *Node) closeLog() error {
	if n.elections != nil && n.elections.pauses != nil {
		n.elections.pauses.close()
	}
	if n.file == nil {
		return nil
	}
	if err := n.file.Close(); err != nil {
		return fmt.Errorf("close raft log: %w", err)
	}
	return nil
}
