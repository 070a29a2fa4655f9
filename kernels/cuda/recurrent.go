package cuda

// A thread block of src/recurrent.cuh computes stepRows × stepUnits entries. It has forwardThreads threads in the
// forward pass and backwardThreads in the backward pass.
const (
	stepRows, stepUnits             = 16, 8
	forwardThreads, backwardThreads = stepRows * stepUnits, 256
)

// recurrence is the device memory for recurrent layers that use one launch per time step.
type recurrence struct {
	weights Buffer    // U, packed for the current layer and direction
	results [2]Buffer // outputs of the previous and the current launch
}

func (e *Engine) unitTiles() int { return (e.Hidden + stepUnits - 1) / stepUnits }

// eachTimeStep runs the kernel named by pack to pack layer l's weights. It then calls launch for each time step of the
// wave.
func (e *Engine) eachTimeStep(l int, pack string, backwards bool, launch func(blocks int, args timeStepArgs)) {
	r := &e.recurrence
	layer := e.layerArgs(l)
	padded := e.unitTiles() * stepUnits
	rowTiles := func(rows int) int { return (rows + stepRows - 1) / stepRows }
	args := timeStepArgs{
		weights: e.Reserve(&r.weights, padded*padded, 4*4),
		from:    e.Reserve(&r.results[0], rowTiles(len(e.wave.seqs))*stepRows*padded, 4*4),
		to:      e.Reserve(&r.results[1], rowTiles(len(e.wave.seqs))*stepRows*padded, 4*4),
		gates:   layer.gates, c: layer.c, tc: layer.tc, hidden: layer.hidden,
	}
	LaunchEach(e.Queue, pack, padded*padded, packingArgs{to: args.weights, u: layer.u, hidden: layer.hidden})
	e.wave.eachStep(backwards, func(rows Pointer, n int) {
		args.rows = rows
		args.n = int32(n)
		launch(rowTiles(n)*e.unitTiles(), args)
		args.from, args.to = args.to, args.from
		args.previous = args.n
	})
}

// forwardSteps computes layer l with a launch for each time step.
func (e *Engine) forwardSteps(l int, start, starts Pointer) {
	e.eachTimeStep(l, "pack_forward", false, func(blocks int, step timeStepArgs) {
		Launch(e.Queue, "step_forward", blocks, forwardThreads, 0, stepForwardArgs{step, start, starts, e.layers[l].h.at})
	})
}

// backwardSteps computes the gradients of layer l with a launch for each time step.
func (e *Engine) backwardSteps(l int, head, sums, places Pointer) {
	const shared = backwardThreads * 4 * 4 // four partial sums for each thread
	w := &e.wave
	e.eachTimeStep(l, "pack_backward", true, func(blocks int, step timeStepArgs) {
		Launch(e.Queue, "step_backward", blocks, backwardThreads, shared,
			stepBackwardArgs{step, head, sums, places, w.at(w.ids), w.at(w.steps), e.errorMark()})
	})
}
