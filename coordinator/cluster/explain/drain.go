package explain

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// DrainReason returns the reason for a node's status. For a draining node, it also lists the replicas that keep serving
// there because they have no successor yet.
func DrainReason(v *state.View, w *state.Watch, n *wire.Node) string {
	if n.Status != wire.NodeDraining {
		return n.Reason
	}
	var stillServing []string
	for _, task := range v.TasksOf(w, n.ID) {
		s, ok := v.Stage(nil, task.Job, task.Stage)
		if !ok || s.Kind != stagekind.Serve {
			continue
		}
		replicas := v.Tasks(w, task.Job, task.Stage)
		hasSuccessor := slices.ContainsFunc(replicas, func(other *wire.Task) bool { return other.Replaces == task.ID })
		if !hasSuccessor {
			stillServing = append(stillServing, task.ID)
		}
	}
	if len(stillServing) == 0 {
		return n.Reason
	}
	return fmt.Sprintf("%s; replicas serve on until other workers can take them: %s", n.Reason, strings.Join(stillServing, ", "))
}
