// Package localcluster runs the nodes of a cluster as child processes on 127.0.0.1, so that the failover demo can kill them.
//
// Each node listens on ports that the operating system chooses, and exits when its standard input closes. No node therefore
// collides with another cluster or outlives its parent, even if the parent is killed.
package localcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// AnyPort is the listen address that selects a free port on the loopback interface.
const AnyPort = "127.0.0.1:0"

var errClosed = errors.New("the cluster has been stopped")

// Config describes how a cluster starts its nodes.
type Config struct {
	Binary  string // path of the cohort binary
	Dir     string // receives each node's configuration file, data directory and log
	Kernels string // the workers' setting kernels
	// OnCrash is called when a node exits although neither Kill nor Close has ended it. It is called from another goroutine.
	OnCrash func(error)
}

// Cluster is a set of processes. Its methods are safe for concurrent use.
type Cluster struct {
	config Config

	mu        sync.Mutex
	processes map[string]*process // by node ID; nil after Close
}

// Prepare makes Go check now whether Linux supports pidfds. Go would otherwise check before it starts the first node, with a vfork
// that does not block signals, so that a Ctrl-C can crash this process. Call Prepare before creating anything that needs a cleanup.
func Prepare() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Release() // fails only on Windows
	}
}

// New returns a cluster without nodes. The caller must call Close.
func New(config Config) *Cluster {
	return &Cluster{config: config, processes: map[string]*process{}}
}

// StartCoordinator starts a coordinator whose API has the given listen address, and returns its actual HOST:PORT. join lists
// the addresses of other coordinators; without them, a new coordinator bootstraps the cluster. A killed coordinator keeps its data.
func (c *Cluster) StartCoordinator(ctx context.Context, id, listen string, join ...string) (addr string, err error) {
	file := map[string]any{"http": listen, "raft": AnyPort, "gossip": AnyPort, "stream": AnyPort}
	if len(join) > 0 {
		file["join"] = join
	}
	p, err := c.startNode("coordinator", id, file)
	if err != nil {
		return "", err
	}
	return p.awaitAddr(ctx)
}

// StartWorker starts a worker, and does not wait for it to register. The worker offers two cores on any machine, so that a
// training task need not wait for the stage that runs beside it.
func (c *Cluster) StartWorker(id string, coordinators ...string) error {
	_, err := c.startNode("worker", id, map[string]any{"coordinators": coordinators, "cores": 2, "kernels": c.config.Kernels})
	return err
}

// startNode writes a node's configuration file, and starts its process. role is the name of the command.
func (c *Cluster) startNode(role, id string, file map[string]any) (*process, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.processes == nil {
		return nil, errClosed
	}

	file["id"] = id
	file["data_dir"] = id
	text, err := json.Marshal(file) // JSON is a subset of YAML
	if err != nil {
		return nil, fmt.Errorf("encode the configuration of %s %s: %w", role, id, err)
	}
	if err := os.WriteFile(filepath.Join(c.config.Dir, id+".yaml"), text, 0o600); err != nil {
		return nil, fmt.Errorf("write the configuration of %s %s: %w", role, id, err)
	}
	p, err := startProcess(c.config, role, id)
	if err != nil {
		return nil, fmt.Errorf("start %s %s: %w", role, id, err)
	}
	c.processes[id] = p
	return p, nil
}

// Kill sends SIGKILL to the given nodes, and waits until they have exited.
func (c *Cluster) Kill(ids ...string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var victims []*process
	for _, id := range ids {
		p, ok := c.processes[id]
		if !ok {
			return fmt.Errorf("cannot kill node %s: it is not running", id)
		}
		victims = append(victims, p)
	}
	killAll(victims)
	return nil
}

// Close kills all nodes, and waits until they have exited. Afterwards, the cluster starts no node and writes no file.
func (c *Cluster) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []*process
	for _, p := range c.processes {
		all = append(all, p)
	}
	killAll(all)
	c.processes = nil
}
