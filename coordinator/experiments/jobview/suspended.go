package jobview

import (
	"fmt"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// maxSuspended is the maximum number of workers that a job's warning lists.
const maxSuspended = 3

// suspendedWarning lists the suspended workers and GPUs of an unfinished job's pool. It returns "" if there are none.
func suspendedWarning(v *state.View, on *state.Watch, j *wire.Job) string {
	if j.Status.Final() {
		return ""
	}
	var all []string
	for _, n := range v.NodesIn(on, j.Pool) {
		if text := n.DescribeSuspensions(); text != "" {
			all = append(all, text)
		}
	}
	if len(all) > maxSuspended {
		all = append(all[:maxSuspended], fmt.Sprintf("see cohort node list for %d more", len(all)-maxSuspended))
	}
	return strings.Join(all, "; ")
}
