package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"syscall"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
	"cohort/kernels"
	"cohort/worker/device"
	"cohort/worker/stage"
	"cohort/worker/task"
)

const (
	// checkEvery is the interval between the checks of a worker that has work or a fault.
	checkEvery = 3 * time.Second
	// idleCheckEvery is the interval for other workers. It is as long as the shortest suspension, so a suspended worker is
	// checked before it returns.
	idleCheckEvery = 30 * time.Second
	// minAvailableMemory is the memory in bytes that the machine of an idle worker must have available.
	minAvailableMemory = 64 << 20
)

// ownHealth holds the result of the worker's own checks. The worker reports it by registering again.
type ownHealth struct {
	fault    *wire.NodeFault // nil if the checks pass; replaced only when it changes
	reported *wire.NodeFault // the fault that the coordinator knows about
}

// fault returns the reason why the worker's checks fail, or nil.
func (n *Node) fault() *wire.NodeFault {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.health.fault
}

// setFault records the result of a check; an empty reason means success. Nothing replaces a proof of wrong arithmetic.
func (n *Node) setFault(evidence wire.Evidence, reason string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	old := cmp.Or(n.health.fault, &wire.NodeFault{})
	if old.Reason == reason || old.Evidence == wire.EvidenceProof {
		return
	}
	if reason == "" {
		n.health.fault = nil
		n.log.Info("this worker passes its checks again")
	} else {
		n.health.fault = &wire.NodeFault{Evidence: evidence, Reason: reason}
		n.log.Error("this worker has failed a check", "reason", reason)
	}
	n.renewSoon()
}

// watchHealth checks the machine at intervals until ctx ends. last is closed when the previous write to the disk has
// returned.
func (n *Node) watchHealth(ctx context.Context, last <-chan struct{}) {
	checked := time.Now()
	wasBusy := false
	for sleep.For(ctx, checkEvery) {
		select {
		case <-last:
		default:
			continue // the disk is still stalled
		}
		isBusy := n.countNonServiceTasks() > 0
		if isBusy || wasBusy || n.fault() != nil || time.Since(checked) >= idleCheckEvery {
			checked = time.Now()
			last = n.checkMachine(ctx, 0)
		}
		wasBusy = isBusy
	}
}

// countNonServiceTasks returns the number of tasks that have not ended, without services.
func (n *Node) countNonServiceTasks() (count int) {
	for _, t := range n.activeTasks() {
		if t.a.Stage.Run != jobfile.Service {
			count++
		}
	}
	return count
}

// checkMachine checks the disk and the memory, and records the result. ending is the number of tasks that have finished
// their work but have not ended yet. The returned channel is closed when the write to the disk has returned, which is
// later than checkMachine if the disk is stalled.
//
// A lack of space or memory is a fault only while no task runs. Otherwise a job that is too large would suspend every
// worker in turn.
func (n *Node) checkMachine(ctx context.Context, ending int) <-chan struct{} {
	wasIdle := n.countNonServiceTasks() <= ending
	written, err := n.checkDisk(ctx)
	isIdle := wasIdle && n.countNonServiceTasks() <= ending
	switch {
	case ctx.Err() != nil:
	case task.IsOutOfSpace(err):
		if isIdle {
			n.setFault(wire.EvidenceCheck, "its disk is full")
		}
	case err != nil:
		n.setFault(wire.EvidenceCheck, err.Error())
	case isIdle && ending == 0:
		n.setFault(wire.EvidenceCheck, cmp.Or(memoryFault(n.machine.Use()), n.checkMemoryLimits()))
	default:
		n.setFault(wire.EvidenceCheck, "")
	}
	return written
}

// memoryFault returns the reason why a machine with the given usage cannot run tasks, or "".
func memoryFault(use machine.Usage, known bool) string {
	if known && use.AllMemory-use.MemoryBytes < minAvailableMemory {
		return fmt.Sprintf("its machine has less than %d MiB of available memory", minAvailableMemory>>20)
	}
	return ""
}

// checkMemoryLimits returns the reason why the memory limits of the process leave no room for tasks, or "".
func (n *Node) checkMemoryLimits() string {
	if limitFault(device.MemoryLimits(n.cfg.MemoryLimitMB)) == "" {
		return ""
	}
	debug.FreeOSMemory() // an idle process keeps the garbage of its last task for minutes
	return limitFault(device.MemoryLimits(n.cfg.MemoryLimitMB))
}

// limitFault returns a description of the first limit that is almost reached, or "". A small limit needs only a sixteenth
// to be available, so that a small worker is not suspended permanently.
func limitFault(limits []device.MemoryLimit) string {
	for _, limit := range limits {
		if limit.Bytes-limit.Used < min(minAvailableMemory, limit.Bytes/16) {
			return fmt.Sprintf("it has almost no available memory within its limit of %d MiB", limit.Bytes>>20)
		}
	}
	return ""
}

// checkArithmetic runs the check of the worker's arithmetic, and records a failure.
func (n *Node) checkArithmetic(ctx context.Context) {
	if err := n.cfg.CheckArithmetic(ctx); err != nil && ctx.Err() == nil {
		n.recordWrongArithmetic(err.Error())
	}
}

func (n *Node) recordWrongArithmetic(reason string) {
	n.setFault(wire.EvidenceProof, "it computes wrong results: "+reason)
}

// checkAfterFailure checks the worker after a task has ended with err. It blocks until the coordinator knows about any
// fault of the worker or its GPUs, so that the next attempt is placed elsewhere. A fault of the worker releases the
// task, so the attempt does not count against its retries.
func (n *Node) checkAfterFailure(ctx, work context.Context, err error) {
	wrong, isWrong := errors.AsType[*task.WrongArithmeticError](err)
	_, isWrongGPU := errors.AsType[*task.WrongGPUError](err)
	_, isOverflow := errors.AsType[*kernels.NonFiniteError](err)
	switch {
	case isWrong:
		n.recordWrongArithmetic(wrong.Reason)
	case isWrongGPU: // recordGPUUse has suspended the GPU
	case isOverflow: // fails the job, unless this worker's arithmetic is the cause
		n.checkArithmetic(ctx)
	case ctx.Err() == nil && err != nil && causeOf(work, err) == wire.CauseTask:
		n.checkMachine(ctx, 1)
		n.checkArithmetic(ctx)
	default:
		return
	}
	n.mu.Lock()
	session := n.session
	n.mu.Unlock()
	if n.mustRegisterAgain(0) {
		n.register(ctx, session)
	}
}

// mayHaveCaused reports whether the worker may have caused a task's error; see wire.TaskResult.Suspect. Timeouts are
// excluded because a busy machine is not faulty, and errors on a GPU because GPUs have their own record.
func mayHaveCaused(work context.Context, t *runningTask, err error) bool {
	if work.Err() != nil || t.a.Task.Granted.GPUs.First() != wire.NoGPU {
		return false
	}
	_, isCommand := errors.AsType[*stage.CommandError](err)
	isExternal := isCommand || stagekind.Of(t.a.Stage.Kind).FailsExternally
	return task.IsOutOfSpace(err) || errors.Is(err, syscall.EIO) || !isExternal
}
