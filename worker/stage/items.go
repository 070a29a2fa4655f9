package stage

import (
	"context"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/student/itemreport"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/cores"
	"cohort/worker/task"
)

// runItems counts the students' first attempts at each item of a dataset, for the item report.
func runItems(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	env.Progress(wire.Progress{Message: "counting the answers to each item"})
	answers, err := lake.ReadPackedAnswers(ctx, env.Blobs, a.Stage.Inputs["dataset"], lake.First, nil)
	if err != nil {
		return r, err
	}
	threads := func() int { return env.Threads(cores.All) }
	hash, err := itemreport.Count(answers, threads).Write(ctx, env.Blobs)
	r.Outputs = map[string]string{stagekind.ItemCounts: hash}
	return r, err
}
