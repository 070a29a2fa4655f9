package systemtest

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"cohort/coordinator/wire"
	"cohort/worker"
)

// stageHold keeps the stages with a given name running, by delaying their results. Operations then take effect after a
// stage has read its inputs, and before the coordinators learn its outcome.
type stageHold struct {
	mu     sync.Mutex
	stage  string            // empty if no stage is held
	stages map[string]string // the stage of each assigned task

	replicas atomic.Bool // new replicas do not become ready
}

func (h *stageHold) set(stage string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.stage = stage
}

func (h *stageHold) heldStage() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stage
}

func (h *stageHold) noteAssignments(assignments []wire.Assignment) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range assignments {
		h.stages[a.Task.ID] = a.Task.Stage
	}
}

func (h *stageHold) holdsTask(id string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stage != "" && h.stages[id] == h.stage
}

// holdingClient is a worker's client that obeys a stageHold.
type holdingClient struct {
	worker.Coordinator
	hold *stageHold
}

func (c holdingClient) Tasks(ctx context.Context, node, session string, index uint64, wait time.Duration) (wire.TasksReply, error) {
	r, err := c.Coordinator.Tasks(ctx, node, session, index, wait)
	c.hold.noteAssignments(r.Assignments)
	return r, err
}

func (c holdingClient) Result(ctx context.Context, r wire.TaskResult) (wire.Outcome, error) {
	for c.hold.holdsTask(r.Task) {
		if err := ctx.Err(); err != nil {
			return wire.Outcome{}, err
		}
		sleep(100 * time.Millisecond)
	}
	return c.Coordinator.Result(ctx, r)
}

func (c holdingClient) Ready(ctx context.Context, r wire.TaskReady) (wire.Outcome, error) {
	for r.Addr != "" && c.hold.replicas.Load() {
		if err := ctx.Err(); err != nil {
			return wire.Outcome{}, err
		}
		sleep(100 * time.Millisecond)
	}
	return c.Coordinator.Ready(ctx, r)
}

// holdAt returns an operation that holds all jobs at a stage, until the next hold or release.
func holdAt(stage string) func(*school, *courseLedger, int) error {
	return func(s *school, _ *courseLedger, _ int) error {
		s.hold.set(stage)
		return nil
	}
}

func (s *school) release(*courseLedger, int) error {
	s.hold.set("")
	return nil
}
