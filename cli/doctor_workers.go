package cli

import "cohort/coordinator/wire"

// checkWorkers reports the addresses of workers to which the leader cannot connect.
func checkWorkers(nodes []wire.NodeView) []finding {
	if len(nodes) == 0 {
		return nil
	}
	var faults []string
	for _, n := range nodes {
		faults = append(faults, n.Unreachable...)
	}
	if len(faults) > 0 {
		faults = append(faults, wire.UnreachableAdvice)
	}
	return []finding{summarizeFaults("workers", "the leader reports no unreachable worker", faults)}
}
