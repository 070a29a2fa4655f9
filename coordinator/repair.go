package coordinator

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/membership"
)

// openConsensus opens Raft. If the log is corrupt, it waits until the other coordinators have demoted this node to a
// non-voter, and then starts with an empty log. The node catches up and becomes a voter again like a new member.
func (n *Node) openConsensus(ctx context.Context) (err error) {
	c := n.cfg
	config := consensus.Config{
		ID: c.ID, Dir: n.subdir("raft"), Used: membership.WasUsed(c.DataDir), Transport: c.Raft, Bootstrap: c.Peers, Timings: c.Timings,
		Snapshots: c.Cut, State: n.core.State, Keys: c.Keys, Logger: n.core.Log, WrapStores: c.Disk, Disk: n.disk,
	}
	var corruption error
	n.consensus, corruption = consensus.Open(config)
	if !errors.Is(corruption, consensus.ErrCorrupt) {
		return corruption
	}
	const waiting = "has corrupt Raft data, and keeps it until a quorum of the other coordinators can replace it"
	n.core.Log.Error("this coordinator "+waiting, "error", corruption, "without_other_coordinators", n.recoverCommand())
	n.server.api.Store(new(routes.Unavailable(c.ID, fmt.Sprintf("%s: %v", waiting, corruption))))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-c.CancelRepair:
			cancel()
		case <-ctx.Done():
		}
	}()
	cluster, err := membership.GiveUpVote(ctx, n.membershipConfig())
	if errors.Is(err, membership.ErrAlone) {
		return fmt.Errorf("%w; %w to repair it from. Keep the files, and run \"%s\" to see what can be recovered", corruption, err, n.recoverCommand())
	}
	if err != nil {
		return fmt.Errorf("%w; the data cannot be repaired: %w; see \"cohort docs high-availability\"", corruption, err)
	}
	if err := consensus.Reset(config.Dir, c.Keys, cluster.Cluster, cluster.Index); err != nil {
		return err
	}
	n.core.Log.Warn("the corrupt Raft data was discarded; this coordinator will vote again when it has caught up")
	n.consensus, err = consensus.Open(config)
	return err
}

// recoverCommand returns the command line that recovers this coordinator's data directory.
func (n *Node) recoverCommand() string {
	command := fmt.Sprintf("cohort operator recover --data-dir %s --id %s", n.cfg.DataDir, n.cfg.ID)
	if n.cfg.Keys != nil {
		command += " --key-file FILE"
	}
	return command
}

// minVotersForRepair is the size of the smallest cluster that still has a quorum if one voter fails.
const minVotersForRepair = 3

// watchCorruption waits until the running node reads a corrupt log entry. It then closes n.corrupt if the cluster has
// enough voters for a repair.
func (n *Node) watchCorruption(ctx context.Context) {
	select {
	case <-ctx.Done():
	case corruption := <-n.consensus.Corrupt():
		if voters, _ := n.consensus.Voters(); len(voters) < minVotersForRepair {
			n.core.Log.Error("the Raft log is corrupt, so this coordinator will not start again; save a snapshot now", "error", corruption)
			return
		}
		n.core.Log.Error("the Raft log is corrupt; this coordinator restarts to repair it", "error", corruption)
		close(n.corrupt)
	}
}

// Corrupt returns a channel that is closed when the running node has found corruption that a restart can repair. The
// caller must then close the node and start it again on the same data directory.
func (n *Node) Corrupt() <-chan struct{} { return n.corrupt }
