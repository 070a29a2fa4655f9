package overload

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

var (
	binary     = flag.String("binary", "../../bin/cohort", "the cohort binary to measure")
	duration   = flag.Duration("duration", time.Minute, "length of each overload phase")
	loads      = flag.String("loads", "2,5", "offered loads, as multiples of the capacity")
	leaderOnly = flag.Bool("leader", false, "send all requests to the leader instead of to each coordinator in turn")
	clusterCPU = flag.Int("cluster-cpu", 0, "the CPU to which the nodes are pinned")
	showLogs   = flag.Bool("logs", false, "print the nodes' logs after a failure")
)

// The targets of each overload phase. In addition, no election may take place.
const (
	minGoodput = 0.7 // successful responses, as a fraction of the capacity
	maxP99     = time.Second
)

// BenchmarkOverload finds the capacity of a cluster, and then offers multiples of it. It fails if a target is missed.
func BenchmarkOverload(b *testing.B) {
	path, err := filepath.Abs(*binary)
	must(b, err)
	for _, name := range []string{"plain", "tls"} {
		b.Run(name, func(b *testing.B) {
			c := startCluster(b, path, name == "tls")
			g := &generator{addrs: c.Addrs, tls: c.tls, token: c.appToken}
			if *leaderOnly {
				s, err := c.API.Status(b.Context())
				must(b, err)
				g.addrs = []string{c.Addrs[s.Leader[1]-'1']}
			}
			for b.Loop() {
				clients, peak := findPeak(b, g)
				report("%s: at most %.0f requests/s in a short run, with %d clients\n", name, peak, clients)
				report("%5s %10s %9s %12s %11s %7s %7s %8s %8s %7s %14s %11s %12s %11s %7s\n", "load", "capacity/s", "offered/s", "successful/s",
					"of capacity", "p50 ms", "p99 ms", "429s", "timeouts", "errors", "leader changes", "connections",
					"max probe ms", "cluster CPU", "steal")
				for text := range strings.SplitSeq(*loads, ",") {
					load, err := strconv.ParseFloat(text, 64)
					must(b, err)
					// The capacity is measured before each phase, because the speed of a virtual machine drifts. The run is long
					// enough to include the deferred work that attempts cause: sealing, indexing and online learning.
					runPhase(c, g, load, measureRate(b, g, clients, *duration/2))
				}
			}
			checkStored(c, g)
			b.ReportMetric(0, "ns/op")
		})
	}
}

// report prints at once, because a run takes minutes.
func report(format string, args ...any) {
	_, _ = fmt.Fprintf(os.Stdout, format, args...) // there is nowhere else to report to
}

// findPeak returns the size of the closed loop that reaches the highest rate in a short run, and that rate.
func findPeak(b *testing.B, g *generator) (best int, peak float64) {
	for _, clients := range []int{24, 72, 216} {
		if rate := measureRate(b, g, clients, min(*duration/4, 5*time.Second)); rate > peak {
			best, peak = clients, rate
		}
	}
	return best, peak
}

// measureRate returns the successful responses per second of a closed loop.
func measureRate(b *testing.B, g *generator, clients int, d time.Duration) float64 {
	sleep.For(b.Context(), 3*time.Second) // ends the overload of an earlier phase
	start := time.Now()
	t := g.closedLoop(b.Context(), clients, d)
	if t.shed+t.timeouts+t.failed > 0 {
		b.Errorf("%d clients in a closed loop: %d requests were shed, %d timed out and %d failed; want none", clients, t.shed, t.timeouts, t.failed)
	}
	return float64(len(t.latencies)) / time.Since(start).Seconds()
}

// runPhase offers a multiple of the capacity to a cluster that is at rest, and reports the outcome.
func runPhase(c *cluster, g *generator, load, capacity float64) {
	b := c.b
	sleep.For(b.Context(), 3*time.Second) // so that the phase includes the onset of the overload
	term, cpu, stolen := c.term(), c.cpu(), stolenTime(b)
	probing, stopProbes := context.WithCancel(b.Context())
	slowestProbe := make(chan time.Duration, 1)
	go func() { slowestProbe <- c.probe(probing) }()
	start := time.Now()
	t := g.openLoop(b.Context(), load*capacity, *duration)
	elapsed := time.Since(start)
	stopProbes()
	busy := (c.cpu() - cpu).Seconds() / elapsed.Seconds()
	goodput, p99, elections := float64(len(t.latencies))/elapsed.Seconds(), t.percentile(99), c.term()-term
	report("%4gx %10.0f %9.0f %12.0f %10.0f%% %7d %7d %8d %8d %7d %14d %11d %12d %10.0f%% %6.0f%%\n", load, capacity, load*capacity, goodput,
		100*goodput/capacity, t.percentile(50).Milliseconds(), p99.Milliseconds(), t.shed, t.timeouts, t.failed, elections, t.dialled,
		(<-slowestProbe).Milliseconds(), 100*busy, 100*(stolenTime(b)-stolen).Seconds()/elapsed.Seconds())
	if goodput < minGoodput*min(load, 1)*capacity || p99 > maxP99 || elections > 0 {
		b.Errorf("%gx missed a target: want at least %.0f%% of the capacity, a p99 under %v and no leader change", load, 100*minGoodput, maxP99)
	}
}

// stolenTime returns how long the hypervisor has withheld the cluster's CPU. A phase with much steal is not comparable with its capacity.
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
