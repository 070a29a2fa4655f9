package overload

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

var (
	binary     = flag.String("binary", "../../bin/cohort", "the cohort binary to measure")
	oldBinary  = flag.String("before", "", "absolute path of a binary to compare with, at the same offered rate")
	duration   = flag.Duration("duration", 30*time.Second, "length of each overload phase")
	runs       = flag.Int("runs", 5, "phases for each load")
	loads      = flag.String("loads", "2,5", "offered loads, as multiples of the capacity")
	leaderOnly = flag.Bool("leader", false, "send all requests to the leader instead of to each coordinator in turn")
	clusterCPU = flag.Int("cluster-cpu", 0, "the CPU to which the nodes are pinned")
	showLogs   = flag.Bool("logs", false, "print the nodes' logs after a failure")

	retries        = flag.Bool("retries", false, "retry rejected requests after Retry-After plus jitter")
	maxConnections = flag.Int64("connections", 500, "maximum number of connections to each coordinator")
	poolTimeout    = flag.Duration("pool-timeout", 500*time.Millisecond, "how long a request waits for a connection")
)

// The targets that the cluster must meet at each load. minMedian and minWorst are the minimum goodput of the median run
// and of the worst run, as a fraction of the capacity. In addition, no leader election may take place, and the worker must
// keep its lease.
const (
	minMedian = 0.8
	minWorst  = 0.6
	maxP99    = time.Second // applies to the median p99 over all runs, apart from the wait for a connection
)

// BenchmarkOverload measures a cluster's capacity in requests per second, and then sends multiples of that rate. It
// fails if a target is missed. With -before, it compares two binaries instead of checking goodput and latency.
func BenchmarkOverload(b *testing.B) {
	for _, name := range []string{"plain", "tls"} {
		b.Run(name, func(b *testing.B) {
			sides := []side{startSide(b, *binary, name == "tls")}
			if *oldBinary != "" {
				sides = append(sides, startSide(b, *oldBinary, name == "tls"))
			}
			for b.Loop() {
				report("%5s %10s %12s %11s %7s %7s %8s %8s %8s %7s %9s %11s %12s %6s  %-16s %-18s %s\n",
					"load", "capacity/s", "successful/s", "of capacity", "p50 ms", "p99 ms", "429s", "unsent", "timeouts", "errors",
					"elections", "connections", "max probe ms", "steal", "limits", "CPU % of each node", "binary")
				for text := range strings.SplitSeq(*loads, ",") {
					load, err := strconv.ParseFloat(text, 64)
					must(b, err)
					if *oldBinary != "" {
						compareLoad([2]side{sides[1], sides[0]}, load)
					} else {
						runLoad(sides[0].cluster, sides[0].generator, load)
					}
				}
			}
			for _, s := range sides {
				checkStored(s.cluster, s.generator)
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

func startSide(b *testing.B, program string, withTLS bool) side {
	b.Helper()
	path, err := filepath.Abs(program)
	must(b, err)
	c := startCluster(b, path, withTLS)
	g := &generator{addrs: c.Addrs, tls: c.tls, token: c.appToken}
	if *leaderOnly {
		s, err := c.API.Status(b.Context())
		must(b, err)
		g.addrs = []string{c.Addrs[s.Leader[1]-'1']}
	}
	return side{c, g}
}

// report prints to stdout. Unlike b.Log, it shows the text at once, which matters because a run takes minutes.
func report(format string, args ...any) {
	_, _ = fmt.Fprintf(os.Stdout, format, args...) // there is nowhere else to report to
}

// clients is the number of closed-loop clients that measure the capacity. Fewer clients would not fill Raft's batches,
// and would understate the capacity.
const clients = 216

// measureRate returns the cluster's capacity: the successful responses per second under closed-loop load.
func measureRate(b *testing.B, g *generator, d time.Duration) float64 {
	sleep.For(b.Context(), 3*time.Second) // lets the cluster recover from the previous phase
	start := time.Now()
	t := g.closedLoop(b.Context(), clients, d)
	if t.shed+t.timeouts+t.failed > 0 {
		b.Errorf("%d clients in a closed loop: %d requests were shed, %d timed out and %d failed; want none", clients, t.shed, t.timeouts, t.failed)
	}
	return float64(len(t.latencies)) / time.Since(start).Seconds()
}

// runLoad offers the cluster's capacity multiplied by load, in several runs. It reports the median and the range of the
// goodput.
func runLoad(c *cluster, g *generator, load float64) {
	var shares []float64
	var p99s []time.Duration
	for range *runs {
		// The capacity is measured again before each phase, because the speed of a virtual machine drifts. That
		// measurement is long enough to include the background work that attempts cause: sealing, indexing and online
		// learning.
		p := runPhase(c, g, load, measureRate(c.b, g, *duration/2))
		shares = append(shares, p.share)
		p99s = append(p99s, p.p99)
	}
	slices.Sort(shares)
	slices.Sort(p99s)
	median, last := len(shares)/2, len(shares)-1
	report("%4gx: median %.0f%% of the capacity, range %.0f%% to %.0f%%; median p99 %v\n",
		load, 100*shares[median], 100*shares[0], 100*shares[last], p99s[median].Round(time.Millisecond))
	if offered := min(load, 1); shares[median] < minMedian*offered || shares[0] < minWorst*offered || p99s[median] > maxP99+*poolTimeout {
		c.b.Errorf("%gx missed a target: want a median of %.0f%% of the capacity, at least %.0f%% in each run, and a p99 under %v",
			load, 100*minMedian, 100*minWorst, maxP99+*poolTimeout)
	}
}

// phase is the result of runPhase.
type phase struct {
	share         float64       // goodput as a fraction of the capacity
	p50, p99      time.Duration // of the successful responses
	attemptRate   float64       // successful attempts per second
	cpuPerSuccess float64       // CPU seconds of all nodes per successful request, including the cost of shedding
}

// runPhase sends load*capacity requests per second to a cluster that starts out idle.
func runPhase(c *cluster, g *generator, load, capacity float64) phase {
	b := c.b
	sleep.For(b.Context(), 3*time.Second) // let the cluster become idle, so that the phase includes the onset of the overload
	term, cpu, stolen := c.term(), c.cpu(), stolenTime(b)
	session := c.workerSession()
	probing, stopProbes := context.WithCancel(b.Context())
	slowestProbe := make(chan time.Duration, 1)
	go func() { slowestProbe <- c.probe(probing) }()
	start := time.Now()
	t := g.runOpenLoop(b.Context(), load*capacity, *duration)
	elapsed := time.Since(start)
	stopProbes()
	spent := sum(c.cpu()) - sum(cpu)
	busy := make([]int, len(cpu))
	for k, used := range c.cpu() {
		busy[k] = int(100 * (used - cpu[k]) / elapsed)
	}
	limits := c.metric(`cohort_http_concurrency_limit{class="students"}`) // the limits keep their last value after the load stops
	goodput := float64(len(t.latencies)) / duration.Seconds()
	elections := c.term() - term
	report("%4gx %10.0f %12.0f %10.0f%% %7d %7d %8d %8d %8d %7d %9d %11d %12d %5.0f%%  %-16s %-18s %s\n",
		load, capacity, goodput, 100*goodput/capacity,
		t.percentile(50).Milliseconds(), t.percentile(99).Milliseconds(), t.shed, t.unsent, t.timeouts, t.failed,
		elections, t.dialled.Load(),
		(<-slowestProbe).Milliseconds(), 100*(stolenTime(b)-stolen).Seconds()/elapsed.Seconds(), fmt.Sprint(limits), fmt.Sprint(busy), c.program)
	if elections > 0 {
		b.Errorf("%gx: got %d elections, want none", load, elections)
	}
	if c.workerSession() != session {
		b.Errorf("%gx: the worker was declared lost, want no lost lease", load)
	}
	return phase{
		share: goodput / capacity, p50: t.percentile(50), p99: t.percentile(99),
		attemptRate: float64(t.attempts) / duration.Seconds(), cpuPerSuccess: spent.Seconds() / float64(len(t.latencies)),
	}
}

// stolenTime returns the steal time of the cluster's CPU. A phase with high steal time cannot be compared with the
// measured capacity.
func stolenTime(b *testing.B) time.Duration {
	const stealField, tick = 7, 10 * time.Millisecond // see proc_stat(5)
	text, err := os.ReadFile("/proc/stat")
	must(b, err)
	_, line, found := strings.Cut(string(text), fmt.Sprintf("\ncpu%d ", *clusterCPU))
	if !found {
		b.Fatalf("/proc/stat does not list CPU %d", *clusterCPU)
	}
	ticks, err := strconv.Atoi(strings.Fields(line)[stealField])
	must(b, err)
	return time.Duration(ticks) * tick
}

// checkStored checks that the attempt log has grown by the acknowledged attempts, and not by attempts that were shed.
func checkStored(c *cluster, g *generator) {
	var log wire.AttemptLog
	c.await("the status of the attempt log", func(context.Context) bool {
		text, err := c.call(c.httpClient(false), http.MethodGet, c.HTTP, "/v1/attempts", "")
		return err == nil && json.Unmarshal(text, &log) == nil
	})
	stored, acknowledged, uncertain := log.Last-knownStudents, g.acknowledged.Load(), g.uncertain.Load()
	report("attempts: %d stored, %d acknowledged, %d with an unknown outcome\n", stored, acknowledged, uncertain)
	if stored < acknowledged || stored > acknowledged+uncertain {
		c.b.Error("an acknowledged attempt was lost, or a shed attempt was stored")
	}
}
