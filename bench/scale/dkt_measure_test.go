package scale

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cohort/bench/chaos"
	"cohort/bench/proxy"
)

// Network describes the simulated network between workers.
type Network struct {
	Latency time.Duration // one-way latency
	Rate    int           // each worker's outgoing bytes per second; 0 means unlimited
}

// Workers returns the worker counts to measure. Each count is measured on every network that Networks returns.
func Workers() []int { return []int{1, 2, 4, 8} }

// Networks returns the networks to measure. The first is the unrestricted loopback.
func Networks() []Network {
	return []Network{{}, {Latency: 20 * time.Millisecond}, {Rate: 12.5e6}, {Latency: 50 * time.Millisecond}, {Rate: 5e6}}
}

const (
	stay   = 2 * time.Second        // time spent on each network
	settle = 300 * time.Millisecond // steps are ignored for this long after a network change
	jobs   = 2                      // jobs per worker count
)

// span is a period during which one network was in effect.
type span struct {
	Network
	from, to time.Time
}

// Measure trains with each worker count while it cycles through the networks. The workers share this machine's cores,
// so wall-clock time alone would mislead. Instead, a step's computation time is taken to be a worker's CPU time. Its
// communication time is the extra wall-clock time compared with a step on the unrestricted network.
func Measure(ctx context.Context, t *chaos.Trial) (points []Point, err error) {
	for _, workers := range Workers() {
		var spent time.Duration
		took := map[Network][]time.Duration{}
		for range jobs {
			cpu, err := measureJob(ctx, t, workers, took)
			if err != nil {
				return nil, err
			}
			spent += cpu / jobs
		}
		plain := median(took[Network{}])
		for _, n := range Networks() {
			if n == (Network{}) || workers > 1 {
				points = append(points, Point{Setting{workers, n.Latency, n.Rate}, spent + median(took[n]) - plain})
			}
		}
	}
	return points, nil
}

// measureJob runs one job and returns the CPU time per step and worker. It also appends the wall-clock duration of each
// full step to the map, under the network that was in effect.
func measureJob(ctx context.Context, t *chaos.Trial, workers int, took map[Network][]time.Duration) (time.Duration, error) {
	id, err := t.Begin(ctx, chaos.Models()[0], workers)
	if err != nil {
		return 0, err
	}
	begin, before := time.Now(), cpuTimeOf(t.Cluster, workers)
	over, end := context.WithCancel(ctx)
	spans := make(chan []span, 1)
	go func() { spans <- visitNetworks(over, t.Net, workers) }()
	job, err := t.Await(ctx, id, func(chaos.Job) bool { return false })
	end()
	visited, after := <-spans, cpuTimeOf(t.Cluster, workers)
	if err == nil && job.Hash != chaos.Models()[0].Golden {
		err = fmt.Errorf("the job ended %s with hash %q: %s", job.Status, job.Hash, job.Reason)
	}
	steps, unread := t.Steps(id)
	if err := errors.Join(err, unread); err != nil {
		return 0, err
	}
	steps = slices.DeleteFunc(steps, func(s chaos.Step) bool { return s.Worker != chaos.WorkerID(0) || s.At.Before(begin) })
	if len(steps) == 0 {
		return 0, errors.New("no step was measured")
	}
	assignSteps(steps, visited, took)
	return (after - before) / time.Duration(len(steps)*workers), nil
}

// cpuTimeOf returns the total CPU time that the workers have used.
func cpuTimeOf(c *chaos.Cluster, workers int) (sum time.Duration) {
	for k := range workers {
		sum += c.CPU(chaos.WorkerID(k))
	}
	return sum
}

// visitNetworks cycles through the networks until ctx is done, and then restores the unrestricted network.
func visitNetworks(ctx context.Context, net *proxy.Network, workers int) (visited []span) {
	all := Networks()
	for k := 0; ctx.Err() == nil; k++ {
		n := all[k%len(all)]
		applyNetwork(net, workers, n)
		from := time.Now()
		timer := time.NewTimer(stay)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
		}
		visited = append(visited, span{n, from, time.Now()})
	}
	applyNetwork(net, workers, Network{})
	return visited
}

func applyNetwork(net *proxy.Network, workers int, n Network) {
	for a := range workers {
		net.SetRate(chaos.WorkerID(a), n.Rate)
		for b := range a {
			net.Set(chaos.WorkerID(a), chaos.WorkerID(b), proxy.Condition{Delay: n.Latency})
		}
	}
}

// assignSteps appends the duration of each of a worker's steps to the map, under the network that was in effect. It
// skips the first step of an epoch, which includes a validation, and the last, which has a short batch.
func assignSteps(steps []chaos.Step, visited []span, took map[Network][]time.Duration) {
	last := 0
	for _, s := range steps {
		last = max(last, s.Step)
	}
	for k := 1; k < len(steps); k++ {
		a, b := steps[k-1], steps[k]
		if b.Step == 1 || b.Step == last {
			continue
		}
		for _, v := range visited {
			if a.At.After(v.from.Add(settle)) && b.At.Before(v.to) {
				took[v.Network] = append(took[v.Network], b.At.Sub(a.At))
			}
		}
	}
}

func median(all []time.Duration) time.Duration {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[len(all)/2]
}
