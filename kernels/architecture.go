package kernels

import (
	"fmt"
	"math"
)

// Architecture describes the parameters of a kind of model. This package defines the LSTM of DKT, whose
// Shape.Architecture is "". Every other architecture has its own package, which also contains its engine.
type Architecture interface {
	// Check returns an error if a model of the architecture cannot have these sizes.
	Check(s Shape) error
	// Tensors returns the tensors of a model in the order of Params.Data.
	Tensors(s Shape) []Tensor
	// Init sets p to random initial weights. All entries of p are zero on entry.
	Init(p *Params, seed uint32)
}

// Tensor is the name and the size of one of a model's tensors.
type Tensor struct {
	Name string
	Size []int
}

// Len returns the number of entries.
func (t Tensor) Len() int {
	n := 1
	for _, d := range t.Size {
		n *= d
	}
	return n
}

var architectures = map[string]Architecture{"": lstm{}} //nolint:gochecknoglobals // filled while packages are initialised, then only read

// Define registers an architecture under a name for Shape.Architecture, and returns the name. The architecture's
// package calls it once, to initialise a package variable.
func Define(name string, a Architecture) string {
	architectures[name] = a
	return name
}

// Check returns an error if the shape's architecture is unknown or does not support these sizes.
func (s Shape) Check() error {
	a, known := architectures[s.Architecture]
	if !known {
		return fmt.Errorf("this binary does not support the model architecture %q", s.Architecture)
	}
	return a.Check(s)
}

// Tensors returns the model's tensors in the order of Params.Data. The shape must be valid.
func (s Shape) Tensors() []Tensor { return architectures[s.Architecture].Tensors(s) }

// ReadsItems reports whether the model uses item ids as input. An architecture opts in by implementing a ReadsItems
// method.
func (s Shape) ReadsItems() bool {
	a, ok := architectures[s.Architecture].(interface{ ReadsItems() bool })
	return ok && a.ReadsItems()
}

// ParamCount returns the length of Params.Data.
func (s Shape) ParamCount() int {
	if s.Architecture == "" {
		return s.layerOffset(s.Layers) + s.HeadRows()*(s.Hidden+1)
	}
	n := 0
	for _, t := range s.Tensors() {
		n += t.Len()
	}
	return n
}

// InitParams returns the random initial weights for a seed.
func InitParams(s Shape, seed uint32) *Params {
	p := NewParams(s)
	p.Init(seed)
	return p
}

// Init sets p, whose entries must all be zero, to the weights that InitParams returns.
func (p *Params) Init(seed uint32) { architectures[p.Shape.Architecture].Init(p, seed) }

// lstm is the architecture of DKT: an embedding, stacked LSTM layers and a head.
type lstm struct{}

// Check implements Architecture. It returns an error if the shape has no skills, hidden units or layers, or if a size
// is negative. Kinds must be even, because each kind of wrong answer has a matching kind of correct answer.
func (lstm) Check(s Shape) error {
	if s.Skills < 1 || s.Embed < 0 || s.Hidden < 1 || s.Layers < 1 {
		return fmt.Errorf("the model has %d skills, %d hidden units, %d layers and an embedding size of %d; "+
			"it needs at least one skill, hidden unit and layer, and an embedding size of 0 or more", s.Skills, s.Hidden, s.Layers, s.Embed)
	}
	if s.Kinds < 0 || s.Kinds%2 != 0 || s.Levels < 0 {
		return fmt.Errorf("model shape %+v: Kinds must be even, and Kinds and Levels must not be negative", s)
	}
	return nil
}

// Tensors implements Architecture.
func (lstm) Tensors(s Shape) []Tensor {
	all := []Tensor{{"E", []int{s.EmbedRows(), s.RowWidth()}}}
	for l := range s.Layers {
		name := func(of string) string { return fmt.Sprintf("lstm.%d.%s", l, of) }
		u := Tensor{name("U"), []int{s.Hidden, s.Width()}}
		if s.inputWidth(l) == 0 { // layer 0 of a direct model has no Wx or B; see Shape.Direct
			all = append(all, u)
			continue
		}
		all = append(all, Tensor{name("Wx"), []int{s.inputWidth(l), s.Width()}}, u, Tensor{name("B"), []int{s.Width()}})
	}
	return append(all, Tensor{"Wout", []int{s.HeadRows(), s.Hidden}}, Tensor{"Bout", []int{s.HeadRows()}})
}

// Init implements Architecture. It uses PyTorch's distributions: N(0, 1) for E, and U(−1/√H, 1/√H) for LSTM layers, a
// direct table and the head. PyTorch has two biases per layer, so the single bias here is the sum of two draws.
//
// The Philox counter is (tensor, element, 0, 0), with tensors numbered in the order of Params.Data. The rows of the
// first two kinds and of all levels are zero. The rows of the other kinds are drawn like E, with the counter (0,
// element, 1, 0), and scaled by 0.25.
func (lstm) Init(p *Params, seed uint32) {
	s := p.Shape
	key := [2]uint32{seed, PurposeInit}
	tensor := uint32(0)
	fill := func(v []float32, draw func(w [4]uint32) float64) {
		for k := range v {
			v[k] = float32(draw(Philox(key, [4]uint32{tensor, uint32(k), 0, 0})))
		}
		tensor++
	}
	own := p.E()[:2*s.Skills*s.RowWidth()]
	kinds := p.E()[2*s.Skills*s.RowWidth():]
	bound := 1 / math.Sqrt(float64(s.Hidden))
	one := func(w [4]uint32) float64 { return UniformWithin(bound, w[0]) }
	embed := one
	if !s.Direct() {
		embed = func(w [4]uint32) float64 { return Normal(w[0], w[1]) }
	}
	fill(own, embed)
	for k := min(2*s.RowWidth(), len(kinds)); k < len(kinds); k++ {
		kinds[k] = float32(0.25 * embed(Philox(key, [4]uint32{0, uint32(k), 1, 0})))
	}
	for l := range s.Layers {
		fill(p.Wx(l), one)
		fill(p.U(l), one)
		fill(p.B(l), func(w [4]uint32) float64 { return UniformWithin(bound, w[0]) + UniformWithin(bound, w[1]) })
	}
	fill(p.Wout()[:s.Skills*s.Hidden], one)
	fill(p.Bout()[:s.Skills], one)
}
