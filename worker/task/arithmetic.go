package task

// WrongArithmeticError reports that this worker has computed a wrong result. If a task returns it, wrapped or not, the
// worker is suspended until it is restarted, and the attempt does not count against the task's retries.
type WrongArithmeticError struct {
	Reason string // what was wrong; must not quote student data
}

func (e *WrongArithmeticError) Error() string {
	return "the worker computes wrong results: " + e.Reason
}

// WrongGPUError reports that a task's GPU has computed a wrong result, which the task has not used. If a task returns it, wrapped or
// not, that GPU is suspended until the worker is restarted, and the attempt does not count against the task's retries.
type WrongGPUError struct {
	Reason string // what was wrong; must not quote student data
}

func (e *WrongGPUError) Error() string {
	return "the GPU computes wrong results: " + e.Reason
}
