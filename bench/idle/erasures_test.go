package idle

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"cohort/dataplane/support/sleep"
)

const (
	erasureRounds = 5
	idleTime      = 20 * time.Second

	// The limits for the most erasures, compared with none.
	maxCostRatio        = 1.5
	maxRetrainingExcess = 2 // CPU seconds
)

// erasureCounts has the numbers of finished erasures that are compared.
var erasureCounts = []int{0, 2_000, 20_000}

// erasureCosts has one cluster's CPU times, with one value per round.
type erasureCosts struct {
	idle       []float64 // the leader's percentage of a core
	lookup     []float64 // the leader's milliseconds per feature lookup
	retraining []float64 // the seconds of the leader and the worker
}

// BenchmarkErasures measures the CPU time that finished erasures cost. It measures this build, or else the commit or binary
// in COHORT_RELEASES. All clusters run at the same time and take turns, so that other load on the machine affects them equally.
func BenchmarkErasures(b *testing.B) {
	ctx := b.Context()
	binary := build(ctx, b, os.Getenv("COHORT_RELEASES"))
	var schools []*school
	for _, count := range erasureCounts {
		s := startSchool(ctx, b, binary)
		s.eraseAccounts(ctx, count)
		schools = append(schools, s)
	}
	sleep.For(ctx, settleTime)

	costs := make([]erasureCosts, len(schools))
	for round := range erasureRounds {
		for k, percent := range measureIdleLeaders(ctx, schools) {
			costs[k].idle = append(costs[k].idle, percent)
		}
		for k, s := range schools {
			costs[k].lookup = append(costs[k].lookup, s.measureLookup(ctx))
			costs[k].retraining = append(costs[k].retraining, s.measureRetraining(ctx, round+1))
		}
	}

	b.Log("erasures: idle leader, % of a core | feature lookup, CPU ms | retraining, CPU s")
	for k, c := range costs {
		b.Logf("%8d: %s | %s | %s", erasureCounts[k], formatSpread(c.idle), formatSpread(c.lookup), formatSpread(c.retraining))
	}
	checkErasureCosts(b, costs[0], costs[len(costs)-1])
	b.ReportMetric(0, "ns/op") // suppresses a meaningless metric
}

// measureIdleLeaders returns each leader's percentage of a core.
func measureIdleLeaders(ctx context.Context, schools []*school) (percents []float64) {
	var before []time.Duration
	for _, s := range schools {
		before = append(before, s.CPU(leaderID))
	}
	began := time.Now()
	sleep.For(ctx, idleTime)
	for k, s := range schools {
		used := s.CPU(leaderID) - before[k]
		percents = append(percents, 100*used.Seconds()/time.Since(began).Seconds())
	}
	return percents
}

func checkErasureCosts(b *testing.B, none, most erasureCosts) {
	b.Helper()
	idleRatio := median(most.idle) / median(none.idle)
	lookupRatio := median(most.lookup) / median(none.lookup)
	excess := median(most.retraining) - median(none.retraining)
	b.Logf("   limit: ratio %.2f <= %v | ratio %.2f <= %v | excess %.2f s <= %v s",
		idleRatio, maxCostRatio, lookupRatio, maxCostRatio, excess, maxRetrainingExcess)
	if max(idleRatio, lookupRatio) > maxCostRatio || excess > maxRetrainingExcess {
		b.Error("a cost exceeds its limit")
	}
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func formatSpread(values []float64) string {
	return fmt.Sprintf("%.2f (%.2f–%.2f)", median(values), slices.Min(values), slices.Max(values))
}
