package doctor

import (
	"slices"

	"cohort/coordinator/wire"
)

// checkWorkers reports the addresses of workers to which the leader cannot connect, and the suspended workers and GPUs.
// It fails if all workers are down.
func checkWorkers(nodes []wire.NodeView) []Finding {
	if len(nodes) == 0 {
		return nil
	}
	if !slices.ContainsFunc(nodes, func(n wire.NodeView) bool { return n.Status != wire.NodeDown }) {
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
		if text := n.DescribeSuspensions(); text != "" {
			faults = append(faults, text)
		}
	}
	return []Finding{Summarize("workers", "the leader reports no unreachable or suspended worker", faults)}
}
