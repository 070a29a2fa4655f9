package train

import (
	"cohort/coordinator/jobfile"
	"cohort/kernels"
	"cohort/worker/model"
	"cohort/worker/model/kinds"
)

// ThreadBytes estimates the scratch memory of each thread that trains a model or predicts with it.
func ThreadBytes(s kernels.Shape, m jobfile.ModelSpec, window int) int64 {
	kind, ok := kinds.Find(s.Architecture)
	if !ok || kind.Describe().ThreadBytes == nil {
		return 0
	}
	return kind.Describe().ThreadBytes(s, m, windowsOf(kind, window)*window)
}

// useThreads gives the engine as many threads as the task may use now, but at most demand, and returns their number. On a GPU,
// only the work outside the engine uses the threads.
func (j *Job) useThreads(demand int) int {
	return j.resizeEngine(demand, j.env.Memory.MaxThreads(j.threadBytes))
}

// returnThreads returns the borrowed cores, and frees their scratch memory.
func (j *Job) returnThreads() { j.resizeEngine(1, 1) }

// resizeEngine implements useThreads. Afterwards, at most affordable threads have scratch memory.
func (j *Job) resizeEngine(demand, affordable int) int {
	if j.isOnGPU() {
		return j.env.Threads(demand) // these threads need no scratch memory
	}
	engine, isResizable := j.engine.(model.Resizable)
	if !isResizable {
		return j.env.Threads(min(demand, j.env.Cores))
	}
	threads := j.env.Threads(min(demand, affordable))
	engine.SetThreads(threads)
	j.allocatedThreads = max(j.allocatedThreads, threads)
	if j.allocatedThreads > affordable {
		engine.FreeIdleThreads()
		j.allocatedThreads = threads
	}
	return threads
}
