package alert

import "cohort/coordinator/jobfile"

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
