package train

import "cohort/worker/model"

// useThreads gives the engine as many threads as the task may use now, but at most demand, and returns their number. A task
// on a GPU borrows no cores.
func (j *Job) useThreads(demand int) int {
	engine, isResizable := j.engine.(model.Resizable)
	if !isResizable || j.engine.Path() == model.PathGPU {
		return j.env.Threads(min(demand, j.env.Cores))
	}
	threads := j.env.Threads(demand)
	engine.SetThreads(threads)
	return threads
}
