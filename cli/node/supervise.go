package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/ops/backup"
)

// reopenPause is the interval between attempts to restart a node.
const reopenPause = 200 * time.Millisecond

// CoordinatorNode is a running coordinator. It restarts itself within the process, on the same data directory and listen
// addresses, in three cases: if its Raft log is corrupt, if it bootstrapped a new cluster and then finds its original
// cluster, or if it must advertise another address (see hostWatch).
type CoordinatorNode struct {
	config  Coordinator
	lock    *Directory
	refused chan error
	stop    context.CancelFunc
	ended   chan struct{} // closed when the supervisor goroutine has exited

	mu   sync.Mutex // guards the fields below
	node *runningCoordinator
}

// superviseNode starts a goroutine that restarts an already running node when necessary.
func superviseNode(c Coordinator, first *runningCoordinator, lock *Directory) *CoordinatorNode {
	// Keep system-chosen ports across restarts.
	c.HTTP = first.http
	c.Raft = first.raft
	ctx, stop := context.WithCancel(context.Background())
	n := &CoordinatorNode{config: c, lock: lock, refused: make(chan error, 1), stop: stop, ended: make(chan struct{}), node: first}
	go func() {
		defer close(n.ended)
		n.run(ctx)
	}()
	return n
}

func (n *CoordinatorNode) run(ctx context.Context) {
	var checks <-chan time.Time
	config := n.currentConfig()
	if config.choosesHost() {
		ticker := time.NewTicker(hostInterval)
		defer ticker.Stop()
		checks = ticker.C
	}
	watch := config.watchHost(n.current().host)
	for {
		node := n.current()
		watch.noteHost(node.host)
		select {
		case <-ctx.Done():
			return
		case <-checks:
			if !watch.mustMove(ctx) {
				continue
			}
			config.Logger.Warn("restarting to advertise another address of this machine", "from", watch.host, "to", watch.proposed)
			if !n.restart(ctx, node) {
				return
			}
		case err := <-node.Refused():
			n.refused <- err
			return
		case <-node.Corrupt():
			if !n.restart(ctx, node) {
				return
			}
		case <-node.Superseded():
			if err := node.SetAside(); err != nil { //nolint:contextcheck // closing must outlive ctx, so that the directory can be reopened
				n.config.Logger.Error("the provisional cluster could not be set aside", "coordinator", n.config.ID, "error", err)
			}
			if !n.reopen(ctx) {
				return
			}
		}
	}
}

// restart closes the node and reopens it. It returns false if ctx is done first.
func (n *CoordinatorNode) restart(ctx context.Context, node *runningCoordinator) bool {
	err := node.Close()
	if err != nil {
		n.config.Logger.Warn("the coordinator did not shut down gracefully", "coordinator", n.config.ID, "error", err)
	}
	return n.reopen(ctx)
}

// reopen restarts the node, and retries indefinitely because a port may be briefly in use or the disk may be full. It
// returns false if ctx is done first.
func (n *CoordinatorNode) reopen(ctx context.Context) bool {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for logged := ""; ; timer.Reset(reopenPause) {
		select {
		case <-ctx.Done():
			return false
		case <-timer.C:
		}
		node, err := n.currentConfig().open(ctx, n.lock.Since)
		if err == nil {
			n.mu.Lock()
			n.node = node
			n.mu.Unlock()
			return true
		}
		if err.Error() != logged {
			logged = err.Error()
			n.config.Logger.Warn("the coordinator could not be restarted yet", "coordinator", n.config.ID, "error", err)
		}
	}
}

func (n *CoordinatorNode) currentConfig() Coordinator {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.config
}

func (n *CoordinatorNode) current() *runningCoordinator {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.node
}

// Reload replaces the alert settings, which must already be validated, and the backup schedule. On error, nothing
// changes.
func (n *CoordinatorNode) Reload(alerts jobfile.AlertsSpec, backups backup.Schedule) error {
	receivers, err := notify.Open(alerts.Receivers)
	if err != nil {
		return err
	}
	if err := checkBackupKey(backups); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.config.Alerts = alerts
	n.config.Backups = backups
	n.node.Reload(coordinator.Reloadable{Rules: alerts.Filled().Rules, Receivers: receivers, Backups: backups})
	return nil
}

// URL returns the base URL of the API.
func (n *CoordinatorNode) URL() string {
	if node := n.current(); node.protection.credentials != nil && !node.protection.plain {
		return "https://" + node.Addr()
	}
	return "http://" + n.current().Addr()
}

// Refused returns a channel that receives the reason if the cluster rejects this node.
func (n *CoordinatorNode) Refused() <-chan error { return n.refused }

// PrepareStop begins a graceful shutdown, which includes transferring leadership (see coordinator.Node.PrepareStop).
// The caller must call Close afterwards.
func (n *CoordinatorNode) PrepareStop() { n.current().PrepareStop(context.Background()) }

// Close stops the node and unlocks the data directory.
func (n *CoordinatorNode) Close() error {
	n.stop()
	<-n.ended
	return errors.Join(n.current().Close(), n.lock.Close())
}
