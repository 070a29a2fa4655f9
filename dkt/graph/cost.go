package graph

import (
	"fmt"
	"sync"

	"gorgonia.org/gorgonia"

	"cohort/kernels"
)

// build adds operations to a graph. It records the first error, and later operations do nothing.
type build struct{ err error }

func (b *build) do(op string, n *gorgonia.Node, err error) *gorgonia.Node {
	if b.err == nil && err != nil {
		b.err = fmt.Errorf("%s: %w", op, err)
	}
	return n
}

func (b *build) mul(x, y *gorgonia.Node) *gorgonia.Node {
	if b.err != nil {
		return nil
	}
	n, err := gorgonia.Mul(x, y)
	return b.do("mul", n, err)
}

// hadamard returns the element-wise product.
func (b *build) hadamard(x, y *gorgonia.Node) *gorgonia.Node {
	if b.err != nil {
		return nil
	}
	n, err := gorgonia.HadamardProd(x, y)
	return b.do("hadamard", n, err)
}

func (b *build) add(x, y *gorgonia.Node) *gorgonia.Node {
	if b.err != nil {
		return nil
	}
	n, err := gorgonia.Add(x, y)
	return b.do("add", n, err)
}

func (b *build) sub(x, y *gorgonia.Node) *gorgonia.Node {
	if b.err != nil {
		return nil
	}
	n, err := gorgonia.Sub(x, y)
	return b.do("sub", n, err)
}

func (b *build) apply(f func(*gorgonia.Node) (*gorgonia.Node, error), x *gorgonia.Node) *gorgonia.Node {
	if b.err != nil {
		return nil
	}
	n, err := f(x)
	return b.do("apply", n, err)
}

// buildForward builds a graph that computes a step's loss and the state after it.
func (m *model) buildForward() error {
	b := &build{}
	loss, after := m.stepAll(b)
	if b.err != nil {
		return b.err
	}
	gorgonia.Read(loss, &m.lossValue)
	m.after = make([]gorgonia.Value, len(after))
	for k, n := range after {
		gorgonia.Read(n, &m.after[k])
	}
	return nil
}

// differentiating is held during gorgonia.Grad, which writes to constants that all graphs share.
var differentiating sync.Mutex //nolint:gochecknoglobals // it guards Gorgonia's global state

// buildBackward builds a graph that differentiates the loss of a time step plus the loss of all later steps. The later
// steps enter as the dot product of this step's output state and stepInput.later, which has the same gradient by the
// chain rule.
func (m *model) buildBackward() error {
	b := &build{}
	total, after := m.stepAll(b)
	for k, n := range after {
		later := m.input(fmt.Sprintf("later%d", k), m.shape.Hidden, 1, func(to []float64, in stepInput) {
			copy(to, in.later[k*len(to):])
		})
		total = b.add(total, b.mul(n, later))
	}
	cost := b.apply(sumNode, total)
	if b.err != nil {
		return b.err
	}
	differentiating.Lock()
	defer differentiating.Unlock()
	if _, err := gorgonia.Grad(cost, m.variables()...); err != nil {
		return fmt.Errorf("differentiate: %w", err)
	}
	return nil
}

// stepAll adds one time step of all layers to the graph. It returns the step's loss and its output state, in the order
// of m.before.
func (m *model) stepAll(b *build) (loss *gorgonia.Node, after gorgonia.Nodes) {
	x := m.pickSum("x", m.shape.EmbedRows(), m.shape.EmbedParts, func(s kernels.Sequence) []int32 { return s.In })
	if m.embed.node != nil {
		x = b.mul(x, m.embed.node)
	}
	for l := range m.layers {
		before := state{h: m.addState()}
		if m.cell.hasCellState() {
			before.c = m.addState()
		}
		next := m.step(b, l, x, before)
		after = append(after, next.h)
		if m.cell.hasCellState() {
			after = append(after, next.c)
		}
		x = b.hadamard(next.h, m.mask(l))
	}
	return m.loss(b, x), after
}

// state is the state of a layer. c is nil except in an LSTM.
type state struct{ h, c *gorgonia.Node }

// addState adds an input node for one more vector (an h or a c) of the state before the step.
func (m *model) addState() *gorgonia.Node {
	k := len(m.before)
	m.before = append(m.before, m.input(fmt.Sprintf("state%d", k), 1, m.shape.Hidden, func(to []float64, in stepInput) {
		copy(to, in.state[k*len(to):])
	}))
	return m.before[k]
}

// isAsked reports whether the step has an answer to predict.
func (in stepInput) isAsked() bool {
	return in.t < len(in.seq.Right) && in.seq.Right[in.t] != kernels.Unasked
}

// loss returns log(1 + exp(z)) − z·y, with shape [1][1], where z is the logit of the step's question. The loss is 0 if
// nothing is asked. hd is the output of the last layer.
func (m *model) loss(b *build, hd *gorgonia.Node) *gorgonia.Node {
	asked := m.pickSum("q", m.shape.HeadRows(), m.shape.HeadParts, func(s kernels.Sequence) []int32 { return s.Ask })
	row := b.mul(asked, m.head.node)
	z := b.add(b.mul(hd, b.apply(transposeNode, row)), b.mul(asked, m.offset.node))
	sign := m.input("y", 1, 1, func(to []float64, in stepInput) {
		to[0] = 0
		if in.isAsked() {
			to[0] = -float64(in.seq.Right[in.t])
		}
	})
	there := m.input("w", 1, 1, func(to []float64, in stepInput) {
		to[0] = 0
		if in.isAsked() {
			to[0] = 1
		}
	})
	return b.add(b.hadamard(there, b.apply(gorgonia.Softplus, z)), b.hadamard(z, sign))
}

func transposeNode(n *gorgonia.Node) (*gorgonia.Node, error) { return gorgonia.Transpose(n) }

func sumNode(n *gorgonia.Node) (*gorgonia.Node, error) { return gorgonia.Sum(n) }

// pickSum returns a multi-hot row vector of length n. It has ones at the indices that parts returns for the step's id,
// so multiplying it by a matrix sums those rows of the matrix.
func (m *model) pickSum(
	name string, n int, parts func(int32) (own, more int32), ids func(kernels.Sequence) []int32,
) *gorgonia.Node {
	return m.input(name, 1, n, func(to []float64, in stepInput) {
		clear(to)
		of := ids(in.seq)
		if in.t >= len(of) {
			return
		}
		own, more := parts(of[in.t])
		to[own] = 1
		if more >= 0 {
			to[more] = 1
		}
	})
}

// mask adds an input node for the dropout factors of layer l's output.
func (m *model) mask(l int) *gorgonia.Node {
	return m.input(fmt.Sprintf("keep%d", l), 1, m.shape.Hidden, func(to []float64, in stepInput) {
		for u := range to {
			to[u] = in.mask(in.seq, l, in.t, u)
		}
	})
}
