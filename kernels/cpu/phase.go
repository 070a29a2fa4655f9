package cpu

// phase is a part of a step that the threads run in parallel, without waiting for each other.
// k is the index of the thread t. The next phase begins when all threads have ended this one.
type phase func(e *Engine, k int, t *thread) error

// runPhase runs f on every thread.
func (e *Engine) runPhase(f phase) error {
	e.phase = f
	return e.pool.Run(e.onThread)
}

// runPhases runs phases one after another until one returns an error.
func (e *Engine) runPhases(phases ...phase) error {
	for _, f := range phases {
		if err := e.runPhase(f); err != nil {
			return err
		}
	}
	return nil
}
