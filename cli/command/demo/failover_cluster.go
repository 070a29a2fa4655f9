package demo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"cohort/cli/localcluster"
	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	demoFront  = "c3" // the coordinator whose address the failover demo prints; it is never killed
	demoVictim = "w2" // the worker that is killed

	demoPollInterval = 25 * time.Millisecond
	// demoPatience limits the waits that normally take a second or two. A stage has no limit, because its time depends on the CPU.
	demoPatience = 2 * time.Minute
)

func demoCoordinators() []string { return []string{"c1", "c2", demoFront} }

func demoWorkers() []string { return []string{"w1", demoVictim, "w3"} }

// demoCluster is the cluster of the failover demo.
type demoCluster struct {
	processes *localcluster.Cluster
	connect   func(addrs ...string) *client.Client
	addrs     map[string]string // HOST:PORT by coordinator ID
	api       *client.Client    // connects to demoFront
}

// start starts all nodes, and waits until the cluster is healthy. front is the listen address of demoFront.
func (c *demoCluster) start(ctx context.Context, front string) error {
	listener, err := node.Listen(ctx, "--http", front, false) // reports an unusable address before any node has started
	if err != nil {
		return err
	}
	if err := listener.Close(); err != nil {
		return fmt.Errorf("--http %s: %w", front, err)
	}
	for _, id := range demoCoordinators() {
		listen := localcluster.AnyPort
		if id == demoFront {
			listen = front
		}
		if err := c.startCoordinator(ctx, id, listen); err != nil {
			return err
		}
	}
	c.api = c.connect(c.addrs[demoFront])
	for _, id := range demoWorkers() {
		if err := c.processes.StartWorker(id, c.listAddrs()...); err != nil {
			return err
		}
	}
	return awaitDemoState(ctx, "the cluster has not formed", c.checkHealth)
}

// restart starts a killed coordinator and a killed worker again. It does not wait for them to rejoin.
func (c *demoCluster) restart(ctx context.Context, coordinator, worker string) error {
	delete(c.addrs, coordinator) // it gets new ports, because another program may have taken the old ports
	if err := c.startCoordinator(ctx, coordinator, localcluster.AnyPort); err != nil {
		return err
	}
	return c.processes.StartWorker(worker, c.listAddrs()...)
}

// awaitRejoining waits until a restarted coordinator has caught up with the leader, and the cluster is healthy.
func (c *demoCluster) awaitRejoining(ctx context.Context, coordinator string) error {
	restarted := c.connect(c.addrs[coordinator])
	if err := awaitDemoState(ctx, "coordinator "+coordinator+" has not rejoined", restarted.CheckWrites); err != nil {
		return err
	}
	return awaitDemoState(ctx, "the cluster is not healthy again", c.checkHealth)
}

func (c *demoCluster) startCoordinator(ctx context.Context, id, listen string) (err error) {
	c.addrs[id], err = c.processes.StartCoordinator(ctx, id, listen, c.listAddrs()...)
	return err
}

func (c *demoCluster) listAddrs() []string { return slices.Sorted(maps.Values(c.addrs)) }

// checkHealth returns an error unless all coordinators vote and all workers are ready.
func (c *demoCluster) checkHealth(ctx context.Context) error {
	coordinators, err := c.api.Coordinators(ctx)
	if err != nil {
		return err
	}
	for _, id := range demoCoordinators() {
		isHealthy := func(n wire.Coordinator) bool { return n.ID == id && n.Alive && n.Voter && n.Fault == "" }
		if !slices.ContainsFunc(coordinators, isHealthy) {
			return fmt.Errorf("coordinator %s does not vote", id)
		}
	}
	workers, err := c.api.Nodes(ctx)
	if err != nil {
		return err
	}
	for _, id := range demoWorkers() {
		if !slices.ContainsFunc(workers, func(n wire.NodeView) bool { return n.ID == id && n.Alive && n.Usable() }) {
			return fmt.Errorf("worker %s is not ready", id)
		}
	}
	return nil
}

// findKillableLeader returns the leader. If an election has chosen demoFront, it first moves the leadership.
func (c *demoCluster) findKillableLeader(ctx context.Context) (leader string, err error) {
	err = awaitDemoState(ctx, "the demo has found no leader to kill", func(ctx context.Context) error {
		if leader, err = c.readLeader(ctx); err != nil || leader != demoFront {
			return err
		}
		_, err := c.api.TransferLeadership(ctx, "")
		return errors.Join(fmt.Errorf("%s leads", demoFront), err)
	})
	return leader, err
}

func (c *demoCluster) awaitLeaderOtherThan(ctx context.Context, killed string) (leader string, err error) {
	err = awaitDemoState(ctx, "no new leader has been elected", func(ctx context.Context) error {
		if leader, err = c.readLeader(ctx); err == nil && leader == killed {
			return fmt.Errorf("%s still follows %s", demoFront, killed)
		}
		return err
	})
	return leader, err
}

func (c *demoCluster) readLeader(ctx context.Context) (string, error) {
	status, err := c.api.Status(ctx)
	if err == nil && status.Leader == "" {
		err = errors.New("the cluster has no leader")
	}
	return status.Leader, err
}

// awaitJob reads a job until isReached returns true or an error. A job that fails or is stuck is an error too.
func (c *demoCluster) awaitJob(ctx context.Context, id string, isReached func(wire.JobView) (bool, error)) (j wire.JobView, err error) {
	for {
		err = awaitDemoState(ctx, "job "+id+" cannot be read", func(ctx context.Context) (err error) {
			j, _, err = c.api.Job(ctx, id, 0, 0)
			return err
		})
		if err != nil {
			return j, err
		}
		if err := checkProgress(j); err != nil {
			return j, err
		}
		if reached, err := isReached(j); reached || err != nil {
			return j, err
		}
		if !sleep.For(ctx, 2*demoPollInterval) {
			return j, ctx.Err()
		}
	}
}

// awaitDemoState calls check until it returns nil. After demoPatience, it returns an error that begins with failure.
func awaitDemoState(ctx context.Context, failure string, check func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, demoPatience)
	defer cancel()
	for {
		err := check(limited)
		if err == nil {
			return nil
		}
		if sleep.For(limited, demoPollInterval) {
			continue
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return fmt.Errorf("%s after %v: %w", failure, demoPatience, err)
	}
}
