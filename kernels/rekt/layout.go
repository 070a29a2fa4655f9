// Package rekt implements CPU training and inference for rekt, a repetition-aware knowledge tracing
// model. Three LSTMs read all of a student's answers, the answers on one skill, and the answers on
// one item. A small head combines their outputs with the queried question. The section "The
// architecture rekt" in ../DESIGN.md specifies the model.
package rekt

import (
	"fmt"
	"math"

	"cohort/kernels"
)

// Name is the value of Shape.Architecture.
var Name = kernels.Define("rekt", architecture{}) //nolint:gochecknoglobals // set once at initialisation, and never changed

// NewShape returns the shape of a model with the given numbers of skills, embedded items and hidden units.
func NewShape(skills, items, hidden int) kernels.Shape {
	return kernels.Shape{Architecture: Name, Skills: skills, Items: items, Hidden: hidden}
}

// The number of units must be a multiple of unitGroup, so that rows fill vectors and panels without padding.
const unitGroup = 32

// The streams of answers that an LSTM reads.
const (
	student = iota // all answers of the window
	skill          // answers on the same skill
	item           // answers on the same item
	streams        // number of streams
)

// Sizes of the gap tables Ts and Ti.
const (
	skillGaps   = 16 // rows of Ts, see GapRows
	itemGaps    = 17 // rows of Ti, which has an extra row for an unknown item
	unknownItem = 16 // index of the extra row
)

// architecture implements kernels.Architecture.
type architecture struct{}

// Check implements kernels.Architecture.
func (architecture) Check(s kernels.Shape) error {
	if s.Skills < 1 || s.Items < 0 || s.Hidden < 1 || s.Hidden%unitGroup != 0 {
		return fmt.Errorf("the model has %d skills, %d items and %d hidden units; it needs at least one skill, and a hidden size that is a multiple of %d units",
			s.Skills, s.Items, s.Hidden, unitGroup)
	}
	plain := s
	plain.Clocks = NoClock
	plain.Floor = false
	if plain != NewShape(s.Skills, s.Items, s.Hidden) || s.Clocks < NoClock || s.Clocks > TwoClocks || (s.Floor && s.Clocks == NoClock) {
		return fmt.Errorf("model shape %+v has sizes that are not valid for a rekt model", s)
	}
	return nil
}

// Tensors implements kernels.Architecture.
func (architecture) Tensors(s kernels.Shape) []kernels.Tensor {
	h := s.Hidden
	all := []kernels.Tensor{{Name: "Es", Size: []int{s.Skills, h}}, {Name: "Ei", Size: []int{s.Items + 1, h}}, {Name: "A", Size: []int{2, h}}}
	for _, stream := range []string{"student", "skill", "item"} {
		all = append(all, kernels.Tensor{Name: stream + ".Wx", Size: []int{h, 4 * h}},
			kernels.Tensor{Name: stream + ".U", Size: []int{h, 4 * h}}, kernels.Tensor{Name: stream + ".B", Size: []int{4 * h}})
	}
	all = append(all,
		kernels.Tensor{Name: "Wo", Size: []int{4 * h, h}}, kernels.Tensor{Name: "Bo", Size: []int{h}},
		kernels.Tensor{Name: "Ts", Size: []int{skillGaps, h}}, kernels.Tensor{Name: "Ti", Size: []int{itemGaps, h}},
		kernels.Tensor{Name: "w", Size: []int{h}}, kernels.Tensor{Name: "b", Size: []int{1}})
	if s.Clocks == NoClock {
		return all
	}
	for _, stream := range []string{"student", "skill", "item"} {
		all = append(all, kernels.Tensor{Name: stream + ".Tr", Size: []int{pauseRows, h}}, kernels.Tensor{Name: stream + ".F", Size: []int{forgetRows, h}})
	}
	return all
}

// Init implements kernels.Architecture. Wx, U and B of each LSTM are drawn as a single tensor, and so are Wo and Bo.
func (architecture) Init(p *kernels.Params, seed uint32) {
	v := viewOf(p.Shape, p.Data)
	units := float64(p.Shape.Hidden)
	fill := func(tensor int, data []float32, draw func(w [4]uint32) float64) {
		for k := range data {
			data[k] = float32(draw(kernels.Philox([2]uint32{seed, kernels.PurposeInit}, [4]uint32{uint32(tensor), uint32(k), 0, 0})))
		}
	}
	normal := func(w [4]uint32) float64 { return kernels.Normal(w[0], w[1]) }
	within := func(bound float64) func(w [4]uint32) float64 {
		return func(w [4]uint32) float64 { return kernels.UniformWithin(bound, w[0]) }
	}
	fill(0, v.es, normal)
	fill(2, v.a, normal)
	for k, lstm := range v.lstm {
		fill(3+k, lstm, within(1/math.Sqrt(units)))
	}
	fill(6, v.head, within(1/math.Sqrt(4*units)))
	fill(9, v.w, within(1/math.Sqrt(units)))
	for _, roots := range v.forget {
		for k := range roots {
			roots[k] = 0.1
		}
	}
}

// view splits a flat vector of parameters, moments or sums into its tensors, in the order of Params.Data.
type view[T float32 | int64] struct {
	es, ei, a []T
	lstm      [streams][]T // [2H + 1][4H]: Wx, then U, then the bias B as a final row
	head      []T          // [4H + 1][H]: Wo and Bo
	ts, ti    []T
	w         []T
	b         []T // [1]

	// These tables are indexed by pause bucket, and exist only in models with clocks. rhythm is Tr, which the head adds
	// before its relu. forget is F, the square roots of the increments of forgetting.
	rhythm, forget [streams][]T
}

// viewOf returns the tensors of a vector that has all rows of Es and Ei.
func viewOf[T float32 | int64](s kernels.Shape, data []T) view[T] {
	return viewRows(s, s.Skills, s.Items+1, data)
}

// viewRows is like viewOf for a vector with the given numbers of rows of Es and Ei.
func viewRows[T float32 | int64](s kernels.Shape, skills, items int, data []T) (v view[T]) {
	h := s.Hidden
	next := func(n int) (part []T) {
		part = data[:n:n]
		data = data[n:]
		return part
	}
	v.es = next(skills * h)
	v.ei = next(items * h)
	v.a = next(2 * h)
	for k := range v.lstm {
		v.lstm[k] = next((2*h + 1) * 4 * h)
	}
	v.head = next((4*h + 1) * h)
	v.ts = next(skillGaps * h)
	v.ti = next(itemGaps * h)
	v.w = next(h)
	v.b = next(1)
	for k := 0; k < streams && s.Clocks != NoClock; k++ {
		v.rhythm[k] = next(pauseRows * h)
		v.forget[k] = next(forgetRows * h)
	}
	return v
}

// gaps caches the result of GapRows.
var gaps = GapRows() //nolint:gochecknoglobals // a constant table

// GapRows returns a table that maps a gap to a row of Ts or Ti. A gap is the number of answers since the last answer on
// a skill or item. Gaps 0 to 4 have one row each. The next two rows cover 2 gaps each, the two after that 4 each, and
// so on up to 32. The table's last entry also applies to all larger gaps.
func GapRows() []int32 {
	rows := []int32{0, 1, 2, 3, 4}
	for row, width := int32(5), 2; row < skillGaps-1; row++ {
		for range width {
			rows = append(rows, row)
		}
		if row%2 == 0 {
			width *= 2
		}
	}
	return append(rows, skillGaps-1)
}

// Windows returns the length of the history that a model uses in validation, testing and serving, as a multiple of the
// training window. A model trained on short windows loses no accuracy on the longer history. With Lane.Trim, this
// length limits only the answers that a Memory stores.
func Windows(window int) int { return max(1, 1000/window) }

// ReadsItems implements the optional method that kernels.Shape.ReadsItems calls.
func (architecture) ReadsItems() bool { return true }
