package evaluate

import "cohort/worker/budget"

// Limits of the memory that the running parts of a plan take together.
const (
	partBytesPerAnswer = 24       // of a typical part, per test answer
	partBytesPerThread = 64 << 20 // the parts' budget grows with the task's threads
	partsInEstimate    = 4        // the stage's memory estimate covers this many parts at any size
)

// partsAtOnce returns how many parts of a plan may run at the same time. Every thread gets a part, unless the test set is so large
// that the parts would exceed partBytesPerThread or the worker's spare memory.
func partsAtOnce(memory *budget.Budget, threads, testAnswers int) int {
	partBytes := int64(max(testAnswers, 1)) * partBytesPerAnswer
	affordable := min(int64(threads)*partBytesPerThread/partBytes, int64(memory.MaxThreads(partBytes)))
	return int(min(int64(threads), max(affordable, partsInEstimate)))
}
