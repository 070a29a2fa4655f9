package graph

import (
	"errors"
	"fmt"

	"gorgonia.org/gorgonia"

	"cohort/kernels"
)

// machine runs the graph of a model.
type machine struct {
	*model
	vm gorgonia.VM
}

// newMachine creates a model's weight nodes, calls complete to add the rest of the graph, and compiles it.
func newMachine(s kernels.Shape, c Cell, complete func(*model) error) (*machine, error) {
	m, err := buildDistinct(func(salt int) (*model, error) {
		m, err := newModel(s, c, salt)
		if err != nil {
			return nil, err
		}
		return m, complete(m)
	})
	if err != nil {
		return nil, err
	}
	return &machine{m, gorgonia.NewTapeMachine(m.g, gorgonia.BindDualValues(m.variables()...))}, nil
}

// maxSalts is the maximum number of attempts in buildDistinct. About one graph in 100,000 needs a third attempt.
const maxSalts = 16

// buildDistinct returns a model whose graph has no hash collisions.
//
// Gorgonia identifies a node by a 32-bit hash of its operation and, ultimately, of the names of its leaves. If two
// nodes have the same hash, it silently computes only one. If the two differ in operation or shape, both are in the
// graph and the duplicate hash is visible. Otherwise the second node is never added, and the only symptom is a smaller
// node count. buildDistinct therefore builds the graph repeatedly, with a different salt in the leaf names. It accepts
// a graph if its hashes are distinct and its node count equals the maximum of the earlier attempts.
func buildDistinct(build func(salt int) (*model, error)) (*model, error) {
	maxNodes := 0
	for salt := range maxSalts {
		m, err := build(salt)
		if err != nil {
			return nil, err
		}
		nodes := m.g.AllNodes()
		hashes := make(map[uint32]bool, len(nodes))
		for _, n := range nodes {
			hashes[n.Hashcode()] = true
		}
		if len(hashes) == len(nodes) && len(nodes) == maxNodes {
			return m, nil
		}
		maxNodes = max(maxNodes, len(nodes))
	}
	return nil, errors.New("the model has too many layers for the graph engine (Gorgonia)")
}

func (m *machine) close() {
	m.vm.Close() //nolint:errcheck // always nil
}

// load sets the weights for the next runs.
func (m *machine) load(p *kernels.Params) {
	for _, w := range m.weights() {
		for r := range w.rows {
			for c := range w.cols {
				w.data[r*w.cols+c] = float64(p.Data[w.at+r*w.stride+c])
			}
		}
	}
}

func (m *machine) run(in stepInput) error {
	for _, fill := range m.fill {
		fill(in)
	}
	m.vm.Reset()
	if err := m.vm.RunAll(); err != nil {
		return fmt.Errorf("run graph: %w", err)
	}
	return nil
}

// advance runs one step of a forward graph, and returns its loss. The parameter after receives the step's output state.
func (m *machine) advance(in stepInput, after []float64) (float64, error) {
	if err := m.run(in); err != nil {
		return 0, err
	}
	for k, value := range m.after {
		data, err := backingArrayOf(value, m.shape.Hidden)
		if err != nil {
			return 0, fmt.Errorf("state %d: %w", k, err)
		}
		copy(after[k*len(data):], data)
	}
	loss, err := backingArrayOf(m.lossValue, 1)
	if err != nil {
		return 0, fmt.Errorf("loss: %w", err)
	}
	return loss[0], nil
}

// backpropagate runs a backward graph. It writes the gradient with respect to the step's input state to the slice
// before, which may alias in.later. The weight gradients accumulate across runs until collect is called.
func (m *machine) backpropagate(in stepInput, before []float64) error {
	if err := m.run(in); err != nil {
		return err
	}
	for k, n := range m.before {
		data, err := gradientOf(n)
		if err != nil {
			return err
		}
		copy(before[k*len(data):], data)
		clear(data)
	}
	return nil
}

// collect adds the weights' gradients to grad, which is in the order of Params.Data, and clears them.
func (m *machine) collect(grad []float64) error {
	for _, w := range m.weights() {
		data, err := gradientOf(w.node)
		if err != nil {
			return err
		}
		for k, v := range data {
			grad[w.at+k/w.cols*w.stride+k%w.cols] += v
		}
		clear(data)
	}
	return nil
}

// gradientOf returns the buffer in which a leaf's gradient accumulates.
func gradientOf(n *gorgonia.Node) (data []float64, err error) {
	value, err := n.Grad()
	if err == nil {
		data, err = backingArrayOf(value, n.Shape().TotalSize())
	}
	if err != nil {
		return nil, fmt.Errorf("gradient of %s: %w", n.Name(), err)
	}
	return data, nil
}

// backingArrayOf returns the backing array of a matrix, which must have size entries.
func backingArrayOf(value gorgonia.Value, size int) ([]float64, error) {
	data, ok := value.Data().([]float64)
	if !ok || len(data) != size {
		return nil, fmt.Errorf("a graph node has the unexpected type %T or shape %v", value.Data(), value.Shape())
	}
	return data, nil
}
