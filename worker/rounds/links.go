package rounds

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
	"cohort/worker/collective"
	"cohort/worker/task"
)

// Timing of the link checks.
const (
	linkInterval       = 3 * time.Second  // the period over which a member measures how long it computes
	linkTries          = 3                // a link fails its check after this many failed probes in a row
	linkResultLifetime = 10 * time.Second // how long the result of a check is reported
)

// linkChecker checks a member's links to other workers while the member mostly waits, and reports the results.
// The leader compares the members' results (placement.JudgeLinks). A step cannot show which link is
// at fault, because every member waits for the slowest link. The methods are safe for concurrent use.
type linkChecker struct {
	probe       func(ctx context.Context, addr string) error
	report      func(wire.Links)
	watch       func(node string)
	computed    atomic.Int64  // nanoseconds spent computing in the current linkInterval
	skipsChecks atomic.Bool   // true while only checkSoon starts a check
	urgent      chan struct{} // requests a check without delay

	mu      sync.Mutex        // guards the fields below
	targets map[string]string // addresses to probe, by node ID; replaced as a whole
	checked time.Time         // time of the reported check; zero if there is none
}

func newLinkChecker(env task.Env) *linkChecker {
	c := &linkChecker{report: env.ReportLinks, watch: env.WatchPeer, urgent: make(chan struct{}, 1)}
	c.probe = func(ctx context.Context, addr string) error { return collective.Probe(ctx, env.Dial, addr) }
	if c.report == nil {
		c.report = func(wire.Links) {}
	}
	if c.watch == nil {
		c.watch = func(string) {}
	}
	return c
}

// start runs the checks in the background. The caller must call stop.
func (c *linkChecker) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { c.run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// run checks the links after each linkInterval in which the member mostly waited, and whenever checkSoon requests it.
// It returns when ctx ends.
func (c *linkChecker) run(ctx context.Context) {
	for {
		c.computed.Store(0)
		select {
		case <-ctx.Done():
			return
		case <-c.urgent:
			c.check(ctx)
		case <-time.After(linkInterval):
			computed := time.Duration(c.computed.Load())
			mostlyWaited := 2*computed < linkInterval
			if mostlyWaited && !c.skipsChecks.Load() {
				c.check(ctx)
			}
		}
		c.withdrawOldResult()
	}
}

// checkSoon requests a check even if the member computes.
func (c *linkChecker) checkSoon() {
	select {
	case c.urgent <- struct{}{}:
	default: // a request is already pending
	}
}

// beginRound selects the workers that later checks probe.
func (c *linkChecker) beginRound(r wire.Round, rank int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.targets = linkTargets(r, r.Members[rank].Node)
}

// watchPeers makes the worker check whether it can connect to each member and witness of a round.
func (c *linkChecker) watchPeers(r wire.Round) {
	for _, m := range r.Members {
		c.watch(m.Node)
	}
	for _, w := range r.Witnesses {
		c.watch(w.Node)
	}
}

// checkBeforeJoining probes two members of the round r, which the task on the given node is about to join. If both
// probes time out, it runs a whole check, so that the leader can suspend this worker before it holds up the round. A
// probe that fails quickly is ignored, because it does not indicate a slow link.
func (c *linkChecker) checkBeforeJoining(ctx context.Context, r wire.Round, node string) {
	// Choose the targets as if this node were already a member.
	r.Members = append(slices.Clone(r.Members), wire.Member{Node: node})
	r.Witnesses = nil
	targets := linkTargets(r, node)
	if len(targets) < 2 {
		return // a single link cannot show which end is at fault
	}
	for _, addr := range targets {
		begin := time.Now()
		err := c.probe(ctx, addr)
		timedOut := err != nil && time.Since(begin) >= collective.ProbeTime
		if !timedOut {
			return
		}
	}
	c.watchPeers(r)
	c.checkTargets(ctx, targets)
	sleep.For(ctx, linkInterval) // a request for a round would otherwise overtake the report
}

// linkTargets returns the addresses that a member on the given node probes, by node ID. These are the round's
// witnesses, and the node's two neighbours in a ring of the round's workers. Both ends thus check each link, at a cost
// that does not grow with the round.
func linkTargets(r wire.Round, node string) map[string]string {
	addrs := map[string]string{}
	for _, m := range r.Members {
		addrs[m.Node] = m.Addr
	}
	ring := slices.Sorted(maps.Keys(addrs))
	if len(ring) < 2 {
		return nil
	}

	position := slices.Index(ring, node)
	next := ring[(position+1)%len(ring)]
	previous := ring[(position+len(ring)-1)%len(ring)]
	targets := map[string]string{next: addrs[next], previous: addrs[previous]}
	for _, w := range r.Witnesses {
		targets[w.Node] = w.Addr
	}
	return targets
}

// check checks the links of the latest round.
func (c *linkChecker) check(ctx context.Context) {
	c.mu.Lock()
	targets := c.targets
	c.mu.Unlock()
	c.checkTargets(ctx, targets)
}

// checkTargets probes all targets concurrently, and reports the result. The worker watches the targets that fail, which tells a cut
// link from a slow link.
func (c *linkChecker) checkTargets(ctx context.Context, targets map[string]string) {
	nodes := slices.Collect(maps.Keys(targets))
	works := make([]bool, len(nodes))
	var probes sync.WaitGroup
	for k, node := range nodes {
		probes.Go(func() { works[k] = c.linkWorks(ctx, targets[node]) })
	}
	probes.Wait()
	if len(nodes) == 0 || ctx.Err() != nil {
		return
	}

	links := wire.Links{}
	for k, node := range nodes {
		links[node] = works[k]
		if !works[k] {
			c.watch(node)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checked = time.Now()
	c.report(links)
}

// linkWorks reports whether any of linkTries probes succeeds. A failed probe always takes its full time, so that a brief
// outage cannot fail all of them.
func (c *linkChecker) linkWorks(ctx context.Context, addr string) bool {
	for range linkTries {
		begin := time.Now()
		if err := c.probe(ctx, addr); err == nil {
			return true
		}
		if !sleep.For(ctx, collective.ProbeTime-time.Since(begin)) {
			break
		}
	}
	return false
}

// withdrawOldResult stops reporting a check that is older than linkResultLifetime.
func (c *linkChecker) withdrawOldResult() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.checked.IsZero() && time.Since(c.checked) > linkResultLifetime {
		c.checked = time.Time{}
		c.report(nil)
	}
}
