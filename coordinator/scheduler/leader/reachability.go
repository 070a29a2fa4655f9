package leader

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	probeInterval   = 2 * time.Second  // between checks of an address that is new or has failed
	recheckInterval = 30 * time.Second // between checks of an address that is reachable
	probeTimeout    = 2 * time.Second
	failuresToWarn  = 2 // consecutive failures before an address counts as unreachable; one failure is normal while a worker or a replica stops
)

// Reachability checks that the leader can connect to the addresses that workers advertise. A worker opens
// all connections for its leases and tasks itself, so it looks healthy even if nothing can connect to it.
//
// The results are only reported. They do not affect placement, because a firewall may block the coordinators from a
// port that other workers can reach.
type Reachability struct {
	State *state.Store
	Leads func() bool
	Dial  func(ctx context.Context, network, addr string) (net.Conn, error) // dials plain TCP; nil disables the checks
	Log   *slog.Logger

	mu      sync.Mutex
	results map[workerPort]probeResult // replaced as a whole, never modified
}

// workerPort is an address that a worker advertises.
type workerPort struct{ worker, addr string }

type probeResult struct {
	at       time.Time
	failures int // number of consecutive failures
	err      error
}

// Declare returns the service that runs the checks.
func (r *Reachability) Declare() service.Service {
	if r.Dial == nil {
		return service.Service{}
	}
	return service.Service{Run: []func(context.Context){r.run}}
}

// run checks the workers' addresses periodically until ctx ends. A follower checks none, which drops its old results.
func (r *Reachability) run(ctx context.Context) {
	for sleep.For(ctx, probeInterval) {
		var ports []workerPort
		if r.Leads() {
			ports = listWorkerPorts(r.State.Read())
		}
		r.checkPorts(ctx, ports, time.Now())
	}
}

// ConnectError returns the reason why the leader cannot connect to a worker's address. It returns nil if the
// address is reachable or has not been checked yet.
func (r *Reachability) ConnectError(worker, addr string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if result := r.results[workerPort{worker, addr}]; result.failures >= failuresToWarn {
		return result.err
	}
	return nil
}

// listWorkerPorts returns the addresses of the running workers and of their replicas.
func listWorkerPorts(v *state.View) (ports []workerPort) {
	for _, n := range v.Nodes(nil) {
		if n.Status == wire.NodeDown {
			continue
		}
		ports = append(ports, workerPort{n.ID, n.Addr})
		for _, k := range v.TasksOf(nil, n.ID) {
			if k.Serves() {
				addr, _, _ := strings.Cut(k.Addr, "/")
				ports = append(ports, workerPort{n.ID, addr})
			}
		}
	}
	return ports
}

// checkPorts concurrently probes the ports that are due for a check, and drops the results of ports that are no longer
// listed.
func (r *Reachability) checkPorts(ctx context.Context, ports []workerPort, now time.Time) {
	r.mu.Lock()
	previous := r.results
	r.mu.Unlock()
	updated := map[workerPort]probeResult{}
	for _, p := range ports {
		updated[p] = previous[p]
	}

	var probes sync.WaitGroup
	var updatedMu sync.Mutex
	for p, last := range maps.Clone(updated) { // iterate over a copy, because the probes write to updated
		if last.failures == 0 && now.Sub(last.at) < recheckInterval {
			continue
		}
		probes.Go(func() {
			result := r.checkPort(ctx, p, last)
			result.at = now
			updatedMu.Lock()
			defer updatedMu.Unlock()
			updated[p] = result
		})
	}
	probes.Wait()

	r.mu.Lock()
	defer r.mu.Unlock()
	r.results = updated
}

// checkPort connects to a port and returns the new result. last is the port's previous result, which is returned
// unchanged if ctx has ended. checkPort logs when the port becomes unreachable or reachable again.
func (r *Reachability) checkPort(ctx context.Context, p workerPort, last probeResult) probeResult {
	err := r.connect(ctx, p.addr)
	switch {
	case ctx.Err() != nil:
		return last
	case err == nil:
		if last.failures >= failuresToWarn {
			r.Log.Info("a worker is reachable again", "worker", p.worker, "address", p.addr)
		}
		return probeResult{}
	case last.failures+1 == failuresToWarn:
		r.Log.Warn("a worker is unreachable; check its advertise setting and the firewall", "worker", p.worker, "address", p.addr, "error", err)
	}
	return probeResult{failures: last.failures + 1, err: err}
}

// errUnspecified is the result for an address such as [::]:7075, which a worker advertises if it does not know its own.
// A connection to it would reach the leader's own machine.
var errUnspecified = errors.New("the address does not identify a machine")

// connect opens a TCP connection to addr, and closes it again.
func (r *Reachability) connect(ctx context.Context, addr string) error {
	host, _, err := net.SplitHostPort(addr)
	if err == nil && (host == "" || net.ParseIP(host).IsUnspecified()) {
		return errUnspecified
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := r.Dial(ctx, "tcp", addr)
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		return failed.Err // unwrap the error, because the caller's message already includes the address
	}
	return err
}
