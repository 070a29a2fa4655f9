package rekt

import (
	"time"

	"cohort/kernels/vector"
)

// Part reports the cost of one stage of Gradients and Logits.
type Part struct {
	Name string
	Time time.Duration // summed over all threads
	FLOP float64       // floating-point operations in its matrix products
}

// The stages that Parts reports.
const (
	planning     = iota // laying out the LSTM steps and the heads
	dropout             // drawing the dropout masks
	streamsAhead        // forward pass of the embeddings and LSTMs
	headsAhead
	scoring
	headsBack
	streamsBack
	weighing // gradients of the LSTMs' weights
	embedding
	parts
)

// partNames are the values of Part.Name.
func partNames() [parts]string {
	return [parts]string{"plan", "dropout", "streams", "heads", "scores", "heads-back", "streams-back", "weights", "embeddings"}
}

// stopwatch is a stopwatch that measures the time and the floating-point operations of each part of a thread's work.
type stopwatch struct {
	on      bool
	last    time.Time // when the last part ended
	flop    int       // operations since the last part ended
	elapsed [parts]time.Duration
	flops   [parts]int
}

// start begins the first part.
func (w *stopwatch) start() {
	if w.on {
		w.last = time.Now()
		w.flop = 0
	}
}

// end ends a part and begins the next.
func (w *stopwatch) end(part int) {
	if !w.on {
		return
	}
	now := time.Now()
	w.elapsed[part] += now.Sub(w.last)
	w.flops[part] += w.flop
	w.last = now
	w.flop = 0
}

// Parts returns the cost of each part of Gradients and Logits since the previous call. The first call turns measurement
// on.
func (e *Engine) Parts() []Part {
	all := make([]Part, parts)
	for k, name := range partNames() {
		all[k].Name = name
	}
	for _, t := range e.threads {
		for k := range all {
			all[k].Time += t.watch.elapsed[k]
			all[k].FLOP += float64(t.watch.flops[k])
		}
		t.watch = stopwatch{on: true}
	}
	return all
}

// Peak measures the peak floating-point operations per second of the engine's threads for about d. See vector.Peak.
func (e *Engine) Peak(d time.Duration) float64 { return vector.Peak(e.pool, e.tiles.ops, d) }
