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
	"cohort/dataplane/atrest"
)

// reopenPause is between tries to start a node again on its folder.
const reopenPause = 200 * time.Millisecond

// CoordinatorNode is a running coordinator. Where an older cluster takes it back or its log is corrupt,
// it is started again on the same folder and addresses, within the process.
type CoordinatorNode struct {
	config  Coordinator
	lock    *Folder
	refused chan error
	stop    context.CancelFunc
	ended   chan struct{} // closed when nothing starts the node again

	mu   sync.Mutex // guards below
	node *opened
}

// superviseNode keeps a node running that has been started.
func superviseNode(c Coordinator, first *opened, lock *Folder) *CoordinatorNode {
	c.HTTP, c.Raft = first.http, first.raft // a port that the system chose stays the same
	ctx, stop := context.WithCancel(context.Background())
	n := &CoordinatorNode{config: c, lock: lock, refused: make(chan error, 1), stop: stop, ended: make(chan struct{}), node: first}
	go func() {
		defer close(n.ended)
		n.run(ctx)
	}()
	return n
}

func (n *CoordinatorNode) run(ctx context.Context) {
	for {
		node := n.now()
		select {
		case <-ctx.Done():
			return
		case err := <-node.Refused():
			n.refused <- err
			return
		case <-node.Corrupt():
			if err := node.Close(); err != nil {
				n.config.Logger.Warn("the coordinator did not shut down gracefully", "coordinator", n.config.ID, "error", err)
			}
			if !n.reopen(ctx) {
				return
			}
		case <-node.Superseded():
			if err := node.SetAside(); err != nil { //nolint:contextcheck // closing outlives ctx; the folder can be opened again
				n.config.Logger.Error("the provisional cluster could not be set aside", "coordinator", n.config.ID, "error", err)
			}
			if !n.reopen(ctx) {
				return
			}
		}
	}
}

// reopen starts the node again, however long that takes: a port may be in use for a moment, a
// disk full for longer. It reports false when ctx ended before.
func (n *CoordinatorNode) reopen(ctx context.Context) bool {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for logged := ""; ; timer.Reset(reopenPause) {
		select {
		case <-ctx.Done():
			return false
		case <-timer.C:
		}
		n.mu.Lock()
		config := n.config
		n.mu.Unlock()
		node, err := config.open(ctx, n.lock.Since)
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

func (n *CoordinatorNode) now() *opened {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.node
}

// Reload replaces the alerts, which are checked, and the backups. After an error nothing has changed.
func (n *CoordinatorNode) Reload(alerts jobfile.AlertsSpec, backups backup.Schedule) error {
	receivers, err := notify.Open(alerts.Receivers)
	if err != nil {
		return err
	}
	if err := checkSecret("backup.key", atrest.Setting{Key: backups.Key}, "coordinator"); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.config.Alerts, n.config.Backups = alerts, backups
	n.node.Reload(coordinator.Reloadable{Rules: alerts.Filled().Rules, Receivers: receivers, Backups: backups})
	return nil
}

// URL is where the API is.
func (n *CoordinatorNode) URL() string {
	if node := n.now(); node.protection.credentials != nil && !node.protection.plain {
		return "https://" + node.Addr()
	}
	return "http://" + n.now().Addr()
}

// Refused tells why the cluster has no place for the node, if ever.
func (n *CoordinatorNode) Refused() <-chan error { return n.refused }

// PrepareStop has another coordinator lead, and spares the next start a long log (see coordinator.Node). Close
// follows.
func (n *CoordinatorNode) PrepareStop() { n.now().PrepareStop(context.Background()) }

// Close ends the node and gives the data folder back.
func (n *CoordinatorNode) Close() error {
	n.stop()
	<-n.ended
	return errors.Join(n.now().Close(), n.lock.Close())
}
