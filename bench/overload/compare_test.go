package overload

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"cohort/dataplane/support/sleep"
)

// side is one binary's cluster with its generator.
type side struct {
	*cluster
	generator *generator
}

// compareLoad offers the same rate to both sides. The rate is load times the first side's median capacity.
func compareLoad(sides [2]side, load float64) {
	capacities := measurePairs(sides, func(s side) float64 { return measureRate(s.b, s.generator, *duration/2) })
	reportPairs("capacity, requests/s", capacities, func(rate float64) float64 { return rate })
	capacity := median(capacities[0])
	phases := measurePairs(sides, func(s side) phase { return runPhase(s.cluster, s.generator, load, capacity) })
	report("%gx: %.0f requests/s offered; medians (ranges)\n", load, load*capacity)
	reportPairs("successful attempts/s", phases, func(p phase) float64 { return p.attemptRate })
	reportPairs("successful requests/s", phases, func(p phase) float64 { return p.share * capacity })
	reportPairs("p50 ms", phases, func(p phase) float64 { return 1e3 * p.p50.Seconds() })
	reportPairs("p99 ms", phases, func(p phase) float64 { return 1e3 * p.p99.Seconds() })
	reportPairs("CPU ms per success", phases, func(p phase) float64 { return 1e3 * p.cpuPerSuccess })
}

// measurePairs measures both sides at the same time, so each has half of the CPU. Alternating would not do, because the speed
// of a virtual machine can change by a factor of two within seconds.
func measurePairs[T any](sides [2]side, measure func(side) T) (results [2][]T) {
	for range *runs {
		var both sync.WaitGroup
		for k, s := range sides {
			both.Go(func() {
				results[k] = append(results[k], measure(s))
				s.awaitIdle()
			})
		}
		both.Wait()
	}
	return results
}

// awaitIdle waits for the end of the background work, which would take CPU time from the next run.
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

func reportPairs[T any](name string, results [2][]T, value func(T) float64) {
	var olds, news, ratios []float64
	for k := range results[0] {
		olds = append(olds, value(results[0][k]))
		news = append(news, value(results[1][k]))
		ratios = append(ratios, news[k]/olds[k])
	}
	report("%-22s before %s, after %s, ratio %s\n", name, formatSpread(olds), formatSpread(news), formatSpread(ratios))
}

func formatSpread(values []float64) string {
	return fmt.Sprintf("%.4g (%.4g to %.4g)", median(values), slices.Min(values), slices.Max(values))
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return sorted[len(sorted)/2]
}
