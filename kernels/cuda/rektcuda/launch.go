package rektcuda

import (
	"cohort/kernels"
	"cohort/kernels/cuda"
)

// streams is the number of LSTMs: student, skill and item.
const streams = 3

// These constants mirror src/tile.cuh and src/matrices.cuh.
const (
	warpThreads = 32
	slabUnits   = 32
	tileAnswers = 16
	tileBytes   = 8192 // of shared memory
	patchWarps  = 8
	patchBytes  = 42 << 10 // of shared memory
)

// tensorsAt returns the device address of each tensor in a vector that is ordered like Params.Data. The arguments are
// the vector's address, the size of an entry in bytes, and the numbers of rows of Es and Ei.
func (e *Engine) tensorsAt(at cuda.Pointer, bytes, skills, items int) (t tensors) {
	t.es = at
	t.ei = t.es + cuda.Pointer(bytes*skills*e.shape.Hidden)
	at = t.ei + cuda.Pointer(bytes*items*e.shape.Hidden)
	named := map[string]*cuda.Pointer{"A": &t.a, "student.Wx": &t.lstm, "Wo": &t.wo, "Bo": &t.bo, "Ts": &t.ts, "Ti": &t.ti, "w": &t.w, "b": &t.b}
	for _, tensor := range e.tensors[2:] {
		if p := named[tensor.Name]; p != nil {
			*p = at
		}
		at += cuda.Pointer(bytes * tensor.Len())
	}
	t.clocks = t.b + cuda.Pointer(bytes)
	return t
}

// sumTensors returns the device addresses of the step's sums.
func (e *Engine) sumTensors() tensors {
	return e.tensorsAt(e.sums.At(), 8, len(e.rows.Skills().IDs), len(e.rows.Items().IDs))
}

// matrixEntries returns the number of entries of Wx and U of all streams, and of Wo.
func (e *Engine) matrixEntries() int { return (2*streams + 1) * 4 * e.shape.Hidden * e.shape.Hidden }

// modelArgs returns the kernel arguments for an evaluation, except those that depend on the wave.
func (e *Engine) modelArgs() waveArgs {
	s := e.shape
	args := waveArgs{
		params: e.tensorsAt(e.model.Params.At(), 4, s.Skills, s.Items+1),
		hidden: int32(s.Hidden), items: int32(s.Items), clocks: int32(s.Clocks),
		drop: dropout{gain: 1},
	}
	if s.Floor {
		args.floor = 1
	}
	return args
}

// trainingArgs is like modelArgs for the current training step.
func (e *Engine) trainingArgs(d kernels.Dropout) waveArgs {
	args := e.modelArgs()
	args.training = 1
	args.sums = e.sumTensors()
	args.worst = e.sumPointer(e.markIndex())
	args.count = e.sumPointer(e.counterIndex() + kernels.CountAnswers)
	args.loss = e.sumPointer(e.counterIndex() + kernels.CountLoss)
	args.transposed = e.Reserve(&e.transposed, e.matrixEntries(), 4)
	args.drop = dropout{seed: d.Seed, purpose: kernels.PurposeDropout, epoch: d.Epoch, least: d.DropThreshold(), gain: d.Gain()}
	if d.Rate > 0 {
		args.drop.on = 1
	}
	return args
}

// forward computes the wave's states and heads. In training, the heads' kernel also runs their backward pass.
func (e *Engine) forward(args waveArgs) {
	n := int(args.n)
	cuda.LaunchEach(e.Queue, "rekt_plan", streams*n, args)
	e.launchTiles("rekt_start_steps", streams, args)
	e.launchStreams("rekt_forward", args)
	e.launchTiles("rekt_heads", 1, args)
}

// backward completes the backward pass that forward began, and adds the wave's losses and gradients to the sums.
func (e *Engine) backward(args waveArgs) {
	n := int(args.n)
	h := e.shape.Hidden
	cuda.LaunchEach(e.Queue, "rekt_add_losses", n, args)
	cuda.LaunchEach(e.Queue, "rekt_gather_reads", streams*n*h/4, args)
	e.launchStreams("rekt_backward", args)
	e.launchTiles("rekt_embed_back", 1, args)
	e.addMatrices(args)
}

// addMatrices adds the gradients of the matrices. A block computes one patch of a matrix for one group of sequences.
// Each group costs an atomic addition for each entry, so a group has as much work as the following constants allow.
func (e *Engine) addMatrices(args waveArgs) {
	const (
		answersOfGroup   = 1024
		sequencesOfGroup = 128
	)
	sequences := int(args.sequenceCount)
	groups := max(divideUp(int(args.n), answersOfGroup), divideUp(sequences, sequencesOfGroup))
	groups = min(groups, divideUp(sequences, patchWarps)) // a warp takes whole sequences
	patches := e.matrixEntries() / (slabUnits * slabUnits)
	args.groups = int32(groups)
	cuda.Launch(e.Queue, "rekt_add_matrices", patches*groups, patchWarps*warpThreads, patchBytes, args)
}

// launchTiles runs a kernel that has blocksOfTile blocks for each tile of answers. Each block is one warp.
func (e *Engine) launchTiles(kernel string, blocksOfTile int, args waveArgs) {
	cuda.Launch(e.Queue, kernel, blocksOfTile*divideUp(int(args.n), tileAnswers), warpThreads, tileBytes, args)
}

func divideUp(n, divisor int) int { return (n + divisor - 1) / divisor }

// launchStreams runs a kernel that has a block for each stream of each sequence, with a thread for each unit.
func (e *Engine) launchStreams(kernel string, args waveArgs) {
	h := e.shape.Hidden
	if h == 32 {
		kernel += "_32" // this variant keeps U in registers
	}
	cuda.Launch(e.Queue, kernel, streams*int(args.sequenceCount), h, 2*4*4*h, args)
}
