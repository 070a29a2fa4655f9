package onnx

import (
	"fmt"

	"cohort/dkt/checkpoint"
	"cohort/kernels"
)

// dktGraph returns a dkt model as a GraphProto. The graph looks up a row of E for each interaction, runs the LSTM nodes
// up to each history's length, and applies the head for every skill to the top layer's final h.
func dktGraph(p *kernels.Params) message {
	s := p.Shape
	var m message
	for _, n := range modelNodes(s) {
		m.addBytes(1, n)
	}
	m.addString(2, "dkt")
	m.addBytes(5, floatTensor("E", []int{s.EmbedRows(), s.RowWidth()}, p.E()))
	for l := range s.Layers {
		for _, t := range layerWeights(p, l) {
			m.addBytes(5, t)
		}
	}
	m.addBytes(5, floatTensor("Wout", []int{s.Skills, s.Hidden}, p.Wout()))
	m.addBytes(5, floatTensor("Bout", []int{s.Skills}, p.Bout()))
	m.addBytes(5, intTensor("zero", []int{1}, 0))
	if s.Layers > 1 {
		m.addBytes(5, intTensor("one", []int{1}, 1))
	}
	m.addBytes(11, valueInfo("interactions", tensorType(int64s, "batch", "time")))
	m.addBytes(11, valueInfo("lengths", tensorType(int64s, "batch")))
	m.addBytes(12, valueInfo("probabilities", tensorType(float, "batch", s.Skills)))
	return m
}

// modelNodes returns the graph's nodes in the order of computation.
func modelNodes(s kernels.Shape) []message {
	all := []message{
		nodeProto("Gather", []string{"E", "interactions"}, []string{"rows"}, intAttribute("axis", 0)),
		nodeProto("Transpose", []string{"rows"}, []string{"x0"}, intsAttribute("perm", 1, 0, 2)), // time-major
		nodeProto("Cast", []string{"lengths"}, []string{"ends"}, intAttribute("to", int32s)),
	}
	for l := range s.Layers {
		at := func(name string) string { return fmt.Sprintf("%s%d", name, l) }
		all = append(all, nodeProto("LSTM",
			[]string{at("x"), at("W"), at("R"), at("B"), "ends"}, []string{at("y"), at("h")},
			intAttribute("hidden_size", s.Hidden)))
		if l < s.Layers-1 {
			all = append(all, nodeProto("Squeeze", []string{at("y"), "one"}, []string{fmt.Sprintf("x%d", l+1)}))
		}
	}
	last := fmt.Sprintf("h%d", s.Layers-1)
	return append(all,
		nodeProto("Squeeze", []string{last, "zero"}, []string{"state"}),
		nodeProto("Gemm", []string{"state", "Wout", "Bout"}, []string{"logits"}, intAttribute("transB", 1)),
		nodeProto("Sigmoid", []string{"logits"}, []string{"probabilities"}))
}

// writeDKT implements graphWriter. The graph never resets its state, so the metadata says whether a caller must cut histories.
func writeDKT(file *message, own map[string]any, p *kernels.Params, m checkpoint.Model, _ int) error {
	if m.CarriesStates {
		own["carries_states"] = true
	}
	file.addBytes(7, dktGraph(m.ServedWeights(p)))
	return nil
}
