package sizing

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// pollEvery is the interval between readings of the machines' load. A worker reports every 1.7 seconds, so no report is missed.
const pollEvery = time.Second

// workerLoad has the CPU readings of one worker during a run.
type workerLoad struct {
	id    string
	host  string
	cores int     // that the worker offers
	own   float64 // mean number of cores that the run's tasks used on the worker

	// The following fields describe the worker's machine. They are zero if the worker has reported too few readings.
	busy      float64 // mean number of cores that all processes used
	allCores  int
	allMemory int64
}

// nodeReading is the part of a wire.NodeView that is kept from each poll.
type nodeReading struct {
	addr    string
	cores   int
	machine *wire.MachineUse
}

// watchNodes lists the workers periodically, until stop is called. stop returns the readings by worker ID.
func (b Benchmark) watchNodes(ctx context.Context) (stop func() map[string][]nodeReading) {
	ctx, cancel := context.WithCancel(ctx)
	readings := map[string][]nodeReading{}
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for sleep.For(ctx, pollEvery) {
			nodes, err := b.Cluster.Nodes(ctx)
			if err != nil {
				continue // averageReadings notices missing readings
			}
			for _, n := range nodes {
				readings[n.ID] = append(readings[n.ID], nodeReading{addr: n.Addr, cores: n.Resources.Cores, machine: n.Machine})
			}
		}
	})
	return func() map[string][]nodeReading {
		cancel()
		watcher.Wait()
		return readings
	}
}

// describeLoads returns the load of each worker that a finished job has used, in the order of their IDs.
func describeLoads(j wire.JobView, readings map[string][]nodeReading) (loads []workerLoad) {
	var ids []string
	cpuMS := map[string]int64{}
	for _, s := range j.Stages {
		ids = append(ids, s.Workers...)
		for _, task := range s.TaskList {
			if task.Usage != nil {
				cpuMS[task.Usage.Node] += task.Usage.CPUMS
			}
		}
	}
	slices.Sort(ids)
	ms := max(j.Ended-j.Submitted, 1)
	for _, id := range slices.Compact(ids) {
		load := averageReadings(readings[id], ms)
		load.id = id
		load.own = float64(cpuMS[id]) / float64(ms)
		loads = append(loads, load)
	}
	return loads
}

// averageReadings describes a worker's machine, provided that the readings cover at least half of a run of ms milliseconds.
func averageReadings(readings []nodeReading, ms int64) (load workerLoad) {
	var machines []*wire.MachineUse
	for _, r := range readings {
		load.host, _, _ = net.SplitHostPort(r.addr) // empty after an error
		load.cores = r.cores
		if r.machine != nil {
			machines = append(machines, r.machine)
		}
	}
	coveredMS := int64(len(machines)) * pollEvery.Milliseconds()
	if 2*coveredMS < ms {
		return load
	}
	for _, m := range machines {
		load.busy += m.Cores / float64(len(machines))
		load.allCores = m.AllCores
		load.allMemory = m.AllMemory
	}
	return load
}
