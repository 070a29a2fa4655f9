package worker

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
	"cohort/kernels/cuda"
	"cohort/worker/device"
	"cohort/worker/task"
)

const (
	// maxGPUFaults is the number of consecutive faults after which a node suspends a GPU. A stage has three attempts, so
	// its last attempt runs on another GPU or on the CPU.
	maxGPUFaults = 2

	// The pause before a suspended GPU is checked. It doubles with each failed check and each suspension, until a task
	// succeeds on the GPU.
	firstGPUPause = 30 * time.Second
	maxGPUPause   = 32 * time.Minute
)

// gpuFaults has the reasons why a node's GPUs are suspended, by ordinal. The reason of a usable GPU is empty.
type gpuFaults [len(wire.GPUs{})]string

// gpuHealth counts the faults of a node's GPUs. A fault kills only the task's GPU process, and the next task starts a
// new process. The node therefore suspends (stops offering) a GPU only after maxGPUFaults consecutive faults.
type gpuHealth struct {
	faults      [len(wire.GPUs{})]int           // total since the node started
	consecutive [len(wire.GPUs{})]int           // faults since a task last succeeded on the GPU
	pause       [len(wire.GPUs{})]time.Duration // the last pause; 0 after a task has succeeded on the GPU
	wrong       [len(wire.GPUs{})]bool          // the GPU has computed wrong results, so it is not checked again
	suspended   gpuFaults
	reported    gpuFaults // the suspensions that the coordinator knows about
}

// gpuUse records which GPU a task has opened.
type gpuUse struct {
	ordinal int
	faults  int // the GPU's fault count when the task opened it
}

// record updates the fault counts when a task has finished using a GPU; err is the task's result. It reports whether
// the GPU must now be suspended. A fault that hits several tasks on a shared GPU counts once.
func (h *gpuHealth) record(use gpuUse, err error) bool {
	k := use.ordinal
	if h.suspended[k] != "" || use.faults != h.faults[k] {
		return false
	}
	if err == nil {
		h.consecutive[k] = 0
		h.pause[k] = 0
	}
	if !errors.Is(err, cuda.ErrLost) {
		return false
	}
	h.faults[k]++
	h.consecutive[k]++
	return h.consecutive[k] >= maxGPUFaults
}

// openGPU opens a GPU with the node's kernel cache.
func (n *Node) openGPU(ctx context.Context, o cuda.Options) (cuda.Device, error) {
	o.Cache = filepath.Join(n.cfg.DataDir, "kernels")
	return n.cfg.OpenGPU(ctx, o)
}

// checkGPUs checks all GPUs. It must return before the node first registers.
func (n *Node) checkGPUs(ctx context.Context) {
	for k := 0; k < len(n.cfg.GPUs) && ctx.Err() == nil; k++ {
		n.checkGPU(ctx, k)
	}
}

// checkGPU compares a GPU's training results with the CPU's. It suspends the GPU if that fails, and otherwise offers it.
func (n *Node) checkGPU(ctx context.Context, ordinal int) {
	n.log.Info("checking a GPU against the CPU", "gpu", ordinal, "name", n.cfg.GPUs[ordinal].Name)
	err := device.CheckGPU(ctx, n.openGPU, cuda.Options{Ordinal: ordinal})
	switch {
	case ctx.Err() != nil:
	case errors.Is(err, device.ErrWrongResults):
		n.suspendWrongGPU(ordinal, err)
	case err != nil:
		n.suspendGPU(ordinal, "it failed its check", err)
	default:
		n.setGPUFault(ordinal, "", false)
	}
}

// watchGPU checks a GPU after a growing pause whenever it is suspended, until ctx ends.
func (n *Node) watchGPU(ctx context.Context, ordinal int) {
	for sleep.For(ctx, checkEvery) {
		if pause := n.nextGPUPause(ordinal); pause > 0 && sleep.For(ctx, pause) {
			n.checkGPU(ctx, ordinal)
		}
	}
}

// nextGPUPause returns how long to wait before checking a GPU, or 0 if no check is needed.
func (n *Node) nextGPUPause(ordinal int) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.gpus.suspended[ordinal] == "" || n.gpus.wrong[ordinal] {
		return 0
	}
	n.gpus.pause[ordinal] = min(max(2*n.gpus.pause[ordinal], firstGPUPause), maxGPUPause)
	return n.gpus.pause[ordinal]
}

// gpuOpener returns the function that task t calls to open its GPU. A GPU that cannot be opened, for example because
// another program holds it, is suspended immediately. The task may then fall back to the CPU and end without an error.
func (n *Node) gpuOpener(ctx context.Context, t *runningTask) func(cuda.Options) (cuda.Device, error) {
	return func(o cuda.Options) (cuda.Device, error) {
		n.mu.Lock()
		use := gpuUse{o.Ordinal, n.gpus.faults[o.Ordinal]}
		n.mu.Unlock()
		d, err := n.openGPU(ctx, o)
		if err != nil {
			if ctx.Err() == nil {
				n.suspendGPU(o.Ordinal, "it cannot be opened", err)
			}
			return nil, err
		}
		t.gpu = &use
		return d, nil
	}
}

// recordGPUUse records the outcome of a task that used a GPU.
func (n *Node) recordGPUUse(use gpuUse, err error) {
	if wrong, ok := errors.AsType[*task.WrongGPUError](err); ok {
		n.suspendWrongGPU(use.ordinal, errors.New(wrong.Reason))
		return
	}
	n.mu.Lock()
	mustSuspend := n.gpus.record(use, err)
	n.mu.Unlock()
	if mustSuspend {
		n.suspendGPU(use.ordinal, "it had repeated faults", err)
	}
}

// suspendGPU suspends a GPU until it passes a check.
func (n *Node) suspendGPU(ordinal int, reason string, err error) {
	n.setGPUFault(ordinal, n.logGPUFault(ordinal, reason, err), false)
}

// suspendWrongGPU suspends a GPU until the worker is restarted.
func (n *Node) suspendWrongGPU(ordinal int, err error) {
	const reason = "it computes wrong results, and is not checked again until the worker is restarted"
	n.setGPUFault(ordinal, n.logGPUFault(ordinal, reason, err), true)
}

// logGPUFault logs why a GPU is suspended, and returns that explanation in one line.
func (n *Node) logGPUFault(ordinal int, reason string, err error) string {
	n.log.Error("a GPU is suspended", "gpu", ordinal, "reason", reason, "error", err)
	first, _, _ := strings.Cut(err.Error(), "\n")
	return reason + ": " + first
}

// setGPUFault suspends a GPU, or offers it again if reason is empty. The next lease renewal informs the coordinator. Nothing replaces
// a suspension for wrong results, not even a check that was already due.
func (n *Node) setGPUFault(ordinal int, reason string, isWrong bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.gpus.wrong[ordinal] || n.gpus.suspended[ordinal] == reason {
		return
	}
	n.gpus.wrong[ordinal] = isWrong
	n.gpus.suspended[ordinal] = reason
	n.renewSoon()
}

// offered returns the resources that the node offers, its GPUs, and the faults that these results reflect.
func (n *Node) offered() (wire.Resources, []wire.GPU, gpuFaults) {
	n.mu.Lock()
	defer n.mu.Unlock()
	resources := n.cfg.Resources
	gpus := slices.Clone(n.cfg.GPUs)
	for k := range gpus {
		gpus[k].Fault = n.gpus.suspended[k]
		if gpus[k].Fault != "" {
			resources.GPUs[k] = 0
		}
	}
	return resources, gpus, n.gpus.suspended
}
