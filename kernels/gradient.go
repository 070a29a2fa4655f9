package kernels

import (
	"iter"
	"math"
	"slices"
)

// Gradient is the mean gradient of a step, in the order of Params.Data. For E, Wout and Bout it stores only the rows
// that occur in the step. The gradient of the other rows is zero.
type Gradient struct {
	Shape Shape
	Rows  []int32    // row ids of E, ascending
	Asked []int32    // row ids of Wout and Bout, ascending
	Data  []float32  // E, LSTM, Wout and Bout one after another
	parts [2][]int32 // backing arrays of Rows and Asked when they differ from the ids in Sums
}

// Reset sizes d for the step whose sums are in g, and leaves the entries undefined. In a plain model, d shares the
// slices g.Rows and g.Asked. In a model with kinds or levels, each id uses two parameter rows (see Vocabulary), and d
// lists those rows instead.
func (d *Gradient) Reset(g *Sums) {
	d.Shape = g.Shape
	d.Rows = d.parameterRows(0, g.Rows, g.Shape.Kinds, g.Shape.EmbedParts)
	d.Asked = d.parameterRows(1, g.Asked, g.Shape.Levels, g.Shape.HeadParts)
	n := d.lstmEnd() + len(d.Asked)*(d.Shape.Hidden+1)
	d.Data = slices.Grow(d.Data[:0], n)[:n]
}

// parameterRows returns the parameter rows that the ids use. The argument count is the shape's number of kinds or
// levels; if it is 0, the rows are the ids themselves. k selects the buffer in d.parts.
func (d *Gradient) parameterRows(k int, ids []int32, count int, parts func(int32) (int32, int32)) []int32 {
	if count == 0 {
		return ids
	}
	d.parts[k] = PartsOf(ids, d.parts[k][:0], parts)
	return d.parts[k]
}

func (d *Gradient) lstmOffset() int { return len(d.Rows) * d.Shape.RowWidth() }
func (d *Gradient) lstmEnd() int {
	return d.lstmOffset() + d.Shape.layerOffset(d.Shape.Layers) - d.Shape.layerOffset(0)
}

// E returns the gradient of the embedding rows: [len(Rows)][E], or [len(Rows)][4H] for a direct model.
func (d *Gradient) E() []float32 { return d.Data[:d.lstmOffset()] }

// LSTM returns the gradient of all layers, in the order of Params.LSTM.
func (d *Gradient) LSTM() []float32 { return d.Data[d.lstmOffset():d.lstmEnd()] }

// Wout returns the gradient of the head's weights, [len(Asked)][H].
func (d *Gradient) Wout() []float32 {
	return d.Data[d.lstmEnd() : len(d.Data)-len(d.Asked)]
}

// Bout returns the gradient of the head's bias, [len(Asked)].
func (d *Gradient) Bout() []float32 { return d.Data[len(d.Data)-len(d.Asked):] }

// Spans yields the pieces of the gradient that are contiguous in Params.Data, with their offsets, in ascending order.
func (d *Gradient) Spans() iter.Seq2[int, []float32] {
	s := d.Shape
	head := s.layerOffset(s.Layers)
	return func(yield func(int, []float32) bool) {
		_ = eachSpan(d.E(), d.Rows, s.RowWidth(), 0, yield) &&
			yield(s.layerOffset(0), d.LSTM()) &&
			eachSpan(d.Wout(), d.Asked, s.Hidden, head, yield) &&
			eachSpan(d.Bout(), d.Asked, 1, head+s.HeadRows()*s.Hidden, yield)
	}
}

// eachSpan yields the rows of v in runs of consecutive ids, each run with its offset in Params.Data. The argument at is
// the offset of the row with id 0. It returns false if yield stops the iteration.
func eachSpan(v []float32, ids []int32, width, at int, yield func(int, []float32) bool) bool {
	for first := 0; first < len(ids); {
		end := first + 1
		for end < len(ids) && ids[end] == ids[end-1]+1 {
			end++
		}
		if !yield(at+int(ids[first])*width, v[first*width:end*width]) {
			return false
		}
		first = end
	}
	return true
}

// Norm returns the L2 norm.
func (d *Gradient) Norm() float64 { return Norm(d.Spans()) }

// Norm returns the L2 norm of a gradient that is given as pieces of Params.Data with ascending offsets. Missing entries
// count as zero. The order of summation is part of the contract: float64 squares are summed in order within each block
// of 256 entries of Params.Data, and then the blocks are added in ascending order.
func Norm(spans iter.Seq2[int, []float32]) float64 {
	const block = 256
	total := 0.0
	sum := 0.0
	current := 0
	for at, part := range spans {
		for len(part) > 0 {
			if at/block != current {
				total += sum
				sum = 0
				current = at / block
			}
			n := min(len(part), block-at%block)
			for _, g := range part[:n] {
				sum += float64(float64(g) * float64(g))
			}
			at += n
			part = part[n:]
		}
	}
	return math.Sqrt(total + sum)
}
