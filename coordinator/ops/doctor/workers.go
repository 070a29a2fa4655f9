package doctor

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// checkWorkers reports the addresses of workers to which the leader cannot connect, the workers that share an ID, and the
// suspended workers and GPUs. It warns if every worker has a pool, and fails if all workers are down.
func checkWorkers(nodes []wire.NodeView) []Finding {
	if len(nodes) == 0 {
		return nil
	}
	if countLive(nodes) == 0 {
		const detail = `all workers are down, so nothing trains or serves: start a worker, and see "cohort node list"`
		return []Finding{{"workers", "bad", detail}}
	}
	var faults []string
	for _, n := range nodes {
		faults = append(faults, n.Unreachable...)
	}
	if len(faults) > 0 {
		faults = append(faults, wire.UnreachableAdvice)
	}
	for _, n := range nodes {
		if len(n.SharedBy) > 0 {
			const format = "several workers have the same id %s, at %s: %s"
			faults = append(faults, fmt.Sprintf(format, n.ID, strings.Join(n.SharedBy, " and "), wire.SharedIDAdvice))
		}
		if text := n.DescribeSuspensions(); text != "" {
			faults = append(faults, text)
		}
	}
	if !slices.ContainsFunc(nodes, isLiveWithoutPool) {
		faults = append(faults, "every worker that is up has a pool, so model replicas and jobs without a pool cannot run: "+
			"start a worker without a pool")
	}
	return []Finding{Summarize("workers", "the leader reports no unreachable or suspended worker", faults)}
}

func isLiveWithoutPool(n wire.NodeView) bool { return n.Status != wire.NodeDown && n.Pool == "" }

// countLive counts the workers that are not down.
func countLive(nodes []wire.NodeView) (count int) {
	for _, n := range nodes {
		if n.Status != wire.NodeDown {
			count++
		}
	}
	return count
}
