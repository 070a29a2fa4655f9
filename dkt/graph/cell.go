package graph

import (
	"fmt"

	"gorgonia.org/gorgonia"

	"cohort/kernels"
)

// Cell is a kind of recurrent unit. All kinds use the parameter layout of an LSTM. A cell with fewer gates leaves the
// unused parameters at their initial values.
type Cell string

// The supported cells. In the formulas, x = Wx·input + b is the input term of a gate and u = U·h is its recurrent term:
//
//	LSTM  i, f, o = σ(x+u), g = tanh(x+u), c = i·g + f·c, h = o·tanh c
//	GRU   r, z = σ(x+u), n = tanh(x + r·u), h = n + z·(h − n)
//	RNN   h = tanh(x+u)
//
// LSTM follows Hochreiter and Schmidhuber 1997, with the forget gate of Gers 2000. GRU follows Cho et al. 2014, with
// the reset gate applied after the product. RNN follows Elman 1990, and is the other cell in the original DKT paper.
const (
	LSTM Cell = "lstm"
	GRU  Cell = "gru"
	RNN  Cell = "rnn"
)

// ParseCell returns the cell with that name; an empty name is an LSTM.
func ParseCell(name string) (Cell, error) {
	switch c := Cell(name); c {
	case "":
		return LSTM, nil
	case LSTM, GRU, RNN:
		return c, nil
	}
	return "", fmt.Errorf("cell %q is unknown; expected lstm, gru or rnn", name)
}

// gates returns how many of an LSTM's gates the cell uses.
func (c Cell) gates() int {
	switch c {
	case GRU:
		return 3
	case RNN:
		return 1
	case LSTM:
	}
	return kernels.Gates
}

// hasCellState reports whether the cell keeps a cell state c in addition to its hidden state h.
func (c Cell) hasCellState() bool { return c != GRU && c != RNN }

// preActivations returns the two parts of a gate's pre-activation: the input term, which includes the bias, and the
// recurrent term.
func (m *model) preActivations(b *build, l, gate int, x, h *gorgonia.Node) (input, recurrent *gorgonia.Node) {
	w := &m.layers[l]
	input = b.mul(x, w.input[gate].node)
	if bias := w.bias[gate].node; bias != nil {
		input = b.add(input, bias)
	}
	return input, b.mul(h, w.recurrent[gate].node)
}

// step returns the state of layer l after a step with input x.
func (m *model) step(b *build, l int, x *gorgonia.Node, before state) state {
	gate := func(k int, squash func(*gorgonia.Node) (*gorgonia.Node, error)) *gorgonia.Node {
		in, rec := m.preActivations(b, l, k, x, before.h)
		return b.apply(squash, b.add(in, rec))
	}
	switch m.cell {
	case RNN:
		return state{h: gate(0, gorgonia.Tanh)}
	case GRU:
		r := gate(0, gorgonia.Sigmoid)
		z := gate(1, gorgonia.Sigmoid)
		in, rec := m.preActivations(b, l, 2, x, before.h)
		n := b.apply(gorgonia.Tanh, b.add(in, b.hadamard(r, rec)))
		return state{h: b.add(n, b.hadamard(z, b.sub(before.h, n)))}
	case LSTM:
	}
	i := gate(0, gorgonia.Sigmoid)
	f := gate(1, gorgonia.Sigmoid)
	g := gate(2, gorgonia.Tanh)
	o := gate(3, gorgonia.Sigmoid)
	c := b.add(b.hadamard(i, g), b.hadamard(f, before.c))
	return state{h: b.hadamard(o, b.apply(gorgonia.Tanh, c)), c: c}
}
