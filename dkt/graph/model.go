package graph

import (
	"fmt"
	"slices"

	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"

	"cohort/kernels"
)

// weight is a leaf of the graph: a matrix whose entries are in Params.Data.
type weight struct {
	node       *gorgonia.Node
	data       []float64 // the node's backing array
	rows, cols int
	at, stride int // entry (r, c) is Params.Data[at + r·stride + c]
}

// layer holds a layer's weights, with one matrix per gate. In a model without an embedding layer (see Shape.Direct),
// layer 0 uses the matrix E as its input weights and has no bias.
type layer struct {
	input, recurrent, bias [kernels.Gates]weight
}

// model is the graph of one step. Vectors are matrices with one row.
type model struct {
	g      *gorgonia.ExprGraph
	salt   int // appended to all leaf names, which changes the hashes of all nodes
	shape  kernels.Shape
	cell   Cell
	fill   []filler // called before each run
	at     int      // offset in Params.Data of the next weights
	embed  weight   // embed.node is nil if the model has no embedding layer
	layers []layer
	head   weight
	offset weight // the head's bias

	// before is the input state: each layer's h, followed by its c in an LSTM.
	before    gorgonia.Nodes
	after     []gorgonia.Value // set by a run of the forward graph
	lossValue gorgonia.Value   // set by a run of the forward graph
}

// stepInput holds the inputs for one run of a graph, other than the weights.
type stepInput struct {
	seq   kernels.Sequence
	t     int
	mask  Mask
	state []float64 // state before step t: Hidden values for each node of model.before
	later []float64 // gradient of the later steps' loss with respect to the state after step t; backward graph only
}

// filler writes a run's input to the backing array of a node.
type filler func(stepInput)

func newModel(s kernels.Shape, c Cell, salt int) (*model, error) {
	m := &model{g: gorgonia.NewGraph(), salt: salt, shape: s, cell: c}
	if err := s.Check(); err != nil {
		return nil, err
	}
	if !s.Direct() {
		m.embed = m.addWeight("E", s.EmbedRows(), s.Embed, 0, s.Embed)
		m.at += s.EmbedRows() * s.Embed
	}
	for l := range s.Layers {
		m.layers = append(m.layers, m.addLayer(l))
	}
	m.head = m.addWeight("Wout", s.HeadRows(), s.Hidden, 0, s.Hidden)
	m.offset = m.addWeight("Bout", s.HeadRows(), 1, s.HeadRows()*s.Hidden, 1)
	return m, nil
}

// addWeight adds a leaf for a rows × cols block of the parameters. The block starts at m.at + offset, and its rows are
// stride apart.
func (m *model) addWeight(name string, rows, cols, offset, stride int) weight {
	node, data := m.leaf(name, rows, cols)
	return weight{node: node, data: data, rows: rows, cols: cols, at: m.at + offset, stride: stride}
}

// addLayer adds the leaves of layer l.
func (m *model) addLayer(l int) (made layer) {
	s := m.shape
	width := m.shape.Width()
	in := s.Hidden
	bias := 1
	if l == 0 {
		in = s.Embed
	}
	if l == 0 && s.Direct() {
		in = s.EmbedRows()
		bias = 0
	}
	for gate := range m.cell.gates() {
		name := fmt.Sprintf("%d.%d", l, gate)
		made.input[gate] = m.addWeight("W"+name, in, s.Hidden, gate*s.Hidden, width)
		made.recurrent[gate] = m.addWeight("U"+name, s.Hidden, s.Hidden, in*width+gate*s.Hidden, width)
		if bias > 0 {
			made.bias[gate] = m.addWeight("B"+name, 1, s.Hidden, (in+s.Hidden)*width+gate*s.Hidden, width)
		}
	}
	m.at += (in + s.Hidden + bias) * width
	return made
}

// leaf adds a matrix and returns its node and backing array.
func (m *model) leaf(name string, rows, cols int) (*gorgonia.Node, []float64) {
	data := make([]float64, rows*cols)
	t := tensor.New(tensor.WithShape(rows, cols), tensor.WithBacking(data))
	return gorgonia.NewMatrix(m.g, tensor.Float64,
		gorgonia.WithShape(rows, cols), gorgonia.WithName(fmt.Sprintf("%s#%d", name, m.salt)), gorgonia.WithValue(t)), data
}

// input adds an input node to the graph. The function fill is called before each run to set the node's values.
func (m *model) input(name string, rows, cols int, fill func(to []float64, in stepInput)) *gorgonia.Node {
	node, data := m.leaf(name, rows, cols)
	m.fill = append(m.fill, func(in stepInput) { fill(data, in) })
	return node
}

func (m *model) weights() []weight {
	all := []weight{m.embed}
	for _, l := range m.layers {
		all = append(all, l.input[:]...)
		all = append(all, l.recurrent[:]...)
		all = append(all, l.bias[:]...)
	}
	all = append(all, m.head, m.offset)
	return slices.DeleteFunc(all, func(w weight) bool { return w.node == nil })
}

// variables returns the leaves whose gradients the backward graph computes.
func (m *model) variables() gorgonia.Nodes {
	nodes := slices.Clone(m.before)
	for _, w := range m.weights() {
		nodes = append(nodes, w.node)
	}
	return nodes
}
