package onnx

import (
	"fmt"

	"cohort/kernels"
)

// gateOrder maps ONNX's gate order (i, o, f, c) to indices in our order (i, f, g, o). ONNX's c is our g.
func gateOrder() [kernels.Gates]int { return [...]int{0, 3, 1, 2} }

// layerWeights returns the weights of LSTM node l: W [1][4H][input], R [1][4H][H] and B [1][8H]. In a model without an
// embedding layer (see Shape.Direct), the rows of E are already the gates' inputs. Layer 0's W then only permutes them
// into ONNX's gate order, and its bias is zero.
func layerWeights(p *kernels.Params, l int) []message {
	s := p.Shape
	width := s.Width()
	name := func(of string) string { return fmt.Sprintf("%s%d", of, l) }
	wx := p.Wx(l)
	bias := p.B(l)
	input := len(wx) / width
	if input == 0 {
		input = width
		wx = identityMatrix(width)
		bias = make([]float32, width)
	}
	b := make([]float32, 2*width) // ONNX adds two biases; the second stays zero
	copy(b, byGate(bias, 1, s.Hidden))
	return []message{
		floatTensor(name("W"), []int{1, width, input}, byGate(wx, input, s.Hidden)),
		floatTensor(name("R"), []int{1, width, s.Hidden}, byGate(p.U(l), s.Hidden, s.Hidden)),
		floatTensor(name("B"), []int{1, 2 * width}, b),
	}
}

// byGate transposes a matrix [rows][4H] to [4H][rows], with the gates in ONNX's order.
func byGate(from []float32, rows, hidden int) []float32 {
	width := kernels.Gates * hidden
	to := make([]float32, 0, len(from))
	for _, gate := range gateOrder() {
		for u := range hidden {
			for r := range rows {
				to = append(to, from[r*width+gate*hidden+u])
			}
		}
	}
	return to
}

func identityMatrix(n int) []float32 {
	m := make([]float32, n*n)
	for k := range n {
		m[k*n+k] = 1
	}
	return m
}
