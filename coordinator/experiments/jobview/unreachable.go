package jobview

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// maxUnreachable is the maximum number of addresses that a job's warning lists.
const maxUnreachable = 3

// unreachableWarning lists the unreachable addresses that a job depends on: those of its replicas, and those of the
// workers in its distributed training. It returns "" if there are none.
func (b *Builder) unreachableWarning(v *state.View, j *wire.Job) string {
	if j.Status.Final() {
		return ""
	}
	var all []string
	for _, n := range v.Nodes(nil) {
		for _, k := range v.TasksOf(nil, n.ID) {
			if k.Job != j.ID {
				continue
			}
			all = append(all, b.DescribeUnreachable(n.ID, "serve", k.Addr)...)
			if s, ok := v.Stage(nil, k.Job, k.Stage); ok && (s.Run == jobfile.Gang || s.Run == jobfile.Elastic) {
				all = append(all, b.DescribeUnreachable(n.ID, "listen", n.Addr)...)
			}
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	if len(all) == 0 {
		return ""
	}
	if len(all) > maxUnreachable {
		all = append(all[:maxUnreachable], fmt.Sprintf("%d more addresses are unreachable", len(all)-maxUnreachable))
	}
	return strings.Join(append(all, wire.UnreachableAdvice), "; ")
}
