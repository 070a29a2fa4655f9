package alert

import (
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// findSuspendedWorkers adds a problem for each worker that is suspended, or that has a suspended GPU.
func findSuspendedWorkers(in Input, add func(string, problem)) {
	for _, n := range in.View.Nodes(nil) {
		text := n.DescribeSuspensions()
		if text == "" {
			continue
		}
		add(jobfile.WhenWorkerSuspended, problem{
			key: n.ID, labels: map[string]string{"worker": n.ID}, text: shortenLine(text),
			todo: "Check the worker's log and machine. It returns by itself once its checks pass, but needs a restart after wrong results",
		})
	}
}

// findBrokenLinks adds a problem for each pair of workers that cannot connect.
func findBrokenLinks(nodes []*wire.Node, add func(string, problem)) {
	for _, link := range state.BrokenLinks(nodes) {
		text := fmt.Sprintf("worker %s cannot connect to worker %s", link.From, link.To)
		if link.IsMutual {
			text = fmt.Sprintf("workers %s and %s cannot connect to each other", link.From, link.To)
		}
		first, second := min(link.From, link.To), max(link.From, link.To) // independent of the direction, which may change
		add(jobfile.WhenLinkBroken, problem{
			key: first + " " + second, labels: map[string]string{"worker": first}, text: text,
			todo: "No stage uses such workers together. Open their listen ports to each other, and check their advertise addresses",
		})
	}
}
