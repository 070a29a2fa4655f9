package overload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cohort/dataplane/support/sleep"
)

// side is one binary's cluster with its generator.
type side struct {
	*cluster
	generator *generator
}

// compareLoad offers the same rate to both sides in alternation. The rate is load times the first side's capacity.
func compareLoad(sides [2]side, load float64) {
	names := [2]string{"before", "after"}
	var capacities [2]float64
	for k, s := range sides { // this also warms up both sides
		capacities[k] = measureRate(s.b, s.generator, *duration/2)
		s.awaitIdle()
	}
	var phases [2][]phase
	for run := range *runs {
		for _, k := range []int{run % 2, 1 - run%2} {
			report("%s:\n", names[k])
			phases[k] = append(phases[k], runPhase(sides[k].cluster, sides[k].generator, load, capacities[0]))
			sides[k].awaitIdle()
		}
	}
	report("%gx: %.0f requests/s offered; capacity %.0f before and %.0f after; medians (ranges)\n", load, load*capacities[0], capacities[0], capacities[1])
	reportPairs("successful attempts/s", phases, func(p phase) float64 { return p.attemptRate })
	reportPairs("successful requests/s", phases, func(p phase) float64 { return p.share * capacities[0] })
	reportPairs("CPU ms per success", phases, func(p phase) float64 { return 1e3 * p.cpuPerSuccess })
}

// awaitIdle waits for the end of the background work, which would take CPU time from the other side.
func (c *cluster) awaitIdle() {
	const interval = 500 * time.Millisecond
	c.await("idle nodes", func(ctx context.Context) bool {
		before := sum(c.cpu())
		sleep.For(ctx, interval)
		return sum(c.cpu())-before < interval/10
	})
}

func sum(times []time.Duration) (total time.Duration) {
	for _, t := range times {
		total += t
	}
	return total
}

func reportPairs(name string, phases [2][]phase, value func(phase) float64) {
	var olds, news, ratios []float64
	for k := range phases[0] {
		olds = append(olds, value(phases[0][k]))
		news = append(news, value(phases[1][k]))
		ratios = append(ratios, news[k]/olds[k])
	}
	report("%-22s before %s, after %s, ratio %s\n", name, formatSpread(olds), formatSpread(news), formatSpread(ratios))
}

func formatSpread(values []float64) string {
	sorted := slices.Sorted(slices.Values(values))
	return fmt.Sprintf("%.4g (%.4g to %.4g)", sorted[len(sorted)/2], sorted[0], sorted[len(sorted)-1])
}
