package onnx_test

import (
	"fmt"
	"math"
	"slices"
)

func size(shape []int) int {
	n := 1
	for _, d := range shape {
		n *= d
	}
	return n
}

func list[T int | int64](of []T) array {
	a := array{shape: []int{len(of)}}
	for _, v := range of {
		a.data = append(a.data, float64(v))
	}
	return a
}

func scalar(v float64) array { return array{data: []float64{v}} }

func (a array) ints() (all []int) {
	for _, v := range a.data {
		all = append(all, int(v))
	}
	return all
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func sigmoid(x float64) float64 { return 1 / (1 + math.Exp(-x)) }

// elementwise holds the element-wise operators. Div is integer division.
var elementwise = map[string]func(x []float64) float64{
	"Add":            func(x []float64) float64 { return x[0] + x[1] },
	"Sub":            func(x []float64) float64 { return x[0] - x[1] },
	"Mul":            func(x []float64) float64 { return x[0] * x[1] },
	"Div":            func(x []float64) float64 { return float64(int64(x[0]) / int64(x[1])) },
	"Reciprocal":     func(x []float64) float64 { return 1 / x[0] },
	"Mod":            func(x []float64) float64 { return math.Mod(x[0], x[1]) },
	"Min":            slices.Min[[]float64],
	"Max":            slices.Max[[]float64],
	"And":            slices.Min[[]float64],
	"Or":             slices.Max[[]float64],
	"Equal":          func(x []float64) float64 { return truth(x[0] == x[1]) },
	"Greater":        func(x []float64) float64 { return truth(x[0] > x[1]) },
	"GreaterOrEqual": func(x []float64) float64 { return truth(x[0] >= x[1]) },
	"Where":          func(x []float64) float64 { return x[2-int(x[0])] },
	"Sigmoid":        func(x []float64) float64 { return sigmoid(x[0]) },
	"Tanh":           func(x []float64) float64 { return math.Tanh(x[0]) },
	"Relu":           func(x []float64) float64 { return max(x[0], 0) },
}

// broadcast applies f element-wise, with NumPy's broadcasting rules.
func broadcast(f func([]float64) float64, in ...array) (y array) {
	for _, a := range in {
		y.shape = append(slices.Repeat([]int{1}, max(0, len(a.shape)-len(y.shape))), y.shape...)
		for k, d := range a.shape {
			if to := &y.shape[len(y.shape)-len(a.shape)+k]; *to == 1 {
				*to = d
			} else if d != 1 && d != *to {
				panic(fmt.Sprintf("shapes %v and %v", a.shape, y.shape))
			}
		}
	}
	x := make([]float64, len(in))
	y.data = make([]float64, size(y.shape))
	for at := range y.data {
		for n, a := range in {
			from := at
			if len(a.data) != len(y.data) {
				from = 0
				for k, rest, stride := 1, at, 1; k <= len(a.shape); k++ {
					d, own := y.shape[len(y.shape)-k], a.shape[len(a.shape)-k]
					from, rest, stride = from+rest%d%own*stride, rest/d, stride*own
				}
			}
			x[n] = a.data[from]
		}
		y.data[at] = f(x)
	}
	return y
}

func gather(x, at array, axis int) array {
	y, width := array{shape: slices.Concat(x.shape[:axis], at.shape, x.shape[axis+1:])}, size(x.shape[axis+1:])
	for outer := range size(x.shape[:axis]) {
		for _, k := range at.ints() {
			if k < 0 || k >= x.shape[axis] {
				panic(fmt.Sprintf("index %d of %v", k, x.shape))
			}
			y.data = append(y.data, x.data[(outer*x.shape[axis]+k)*width:][:width]...)
		}
	}
	return y
}

// span returns from, from + 1, … to − 1.
func span(from, to int) array {
	var all []int
	for k := from; k < to; k++ {
		all = append(all, k)
	}
	return list(all)
}

func concat(in []array, axis int) array {
	y := array{shape: slices.Clone(in[0].shape)}
	for _, a := range in[1:] {
		if !slices.Equal(a.shape[:axis], y.shape[:axis]) || !slices.Equal(a.shape[axis+1:], y.shape[axis+1:]) {
			panic(fmt.Sprintf("shapes %v and %v", a.shape, y.shape))
		}
		y.shape[axis] += a.shape[axis]
	}
	for outer := range size(y.shape[:axis]) {
		for _, a := range in {
			width := size(a.shape[axis:])
			y.data = append(y.data, a.data[outer*width:][:width]...)
		}
	}
	return y
}

// split cuts in[0] into n parts, with the lengths in in[1] if present, and equal lengths otherwise.
func split(in []array, axis, n int) (parts []array) {
	lengths, from := slices.Repeat([]int{in[0].shape[axis] / n}, n), 0
	if len(in) > 1 {
		lengths = in[1].ints()
	}
	for _, length := range lengths {
		parts, from = append(parts, gather(in[0], span(from, from+length), axis)), from+length
	}
	return parts
}

func reshape(x array, shape []int) array {
	if k := slices.Index(shape, -1); k >= 0 {
		shape[k] = len(x.data) / -size(shape)
	}
	if size(shape) != len(x.data) {
		panic(fmt.Sprintf("%v as %v", x.shape, shape))
	}
	return array{shape, x.data}
}

// scatter returns a copy of x in which row at[n] is replaced by rows[n].
func scatter(x, at, rows array) array {
	y, width := array{x.shape, slices.Clone(x.data)}, size(x.shape[1:])
	for n, k := range at.ints() {
		copy(y.data[k*width:], rows.data[n*width:][:width])
	}
	return y
}

// unique returns the sorted distinct entries of x and, as its third output, the inverse indices. The second output is
// left empty.
func unique(x array, compare func(a, b float64) int) []array {
	sorted := slices.Compact(slices.SortedFunc(slices.Values(x.data), compare))
	return []array{{[]int{len(sorted)}, sorted}, {}, broadcast(func(v []float64) float64 {
		k, _ := slices.BinarySearchFunc(sorted, v[0], compare)
		return float64(k)
	}, x)}
}

// cumulativeRows replaces each row of a matrix by the sum of the rows up to it.
func cumulativeRows(x array) array {
	y := array{x.shape, slices.Clone(x.data)}
	for k := x.shape[1]; k < len(y.data); k++ {
		y.data[k] += y.data[k-x.shape[1]]
	}
	return y
}

// matMul multiplies two matrices, or two lists of matrices.
func matMul(x, w array) array {
	inner, columns := w.shape[len(w.shape)-2], w.shape[len(w.shape)-1]
	y := array{shape: append(slices.Clone(x.shape[:len(x.shape)-1]), columns)}
	y.data = make([]float64, size(y.shape))
	for row := range len(x.data) / inner {
		matrix := w.data[row/x.shape[len(x.shape)-2]*inner*columns:]
		for k, v := range x.data[row*inner:][:inner] {
			for j := range columns {
				y.data[row*columns+j] += v * matrix[k*columns+j]
			}
		}
	}
	return y
}

// transpose applies the permutation (1, 0, 2).
func transpose(x array) array {
	a, b, c := x.shape[0], x.shape[1], x.shape[2]
	y := array{shape: []int{b, a, c}}
	for j := range b {
		for i := range a {
			y.data = append(y.data, x.data[(i*b+j)*c:(i*b+j+1)*c]...)
		}
	}
	return y
}

// gemm is x·wᵀ + b.
func gemm(x, w, b array) array {
	n, k := w.shape[0], w.shape[1]
	y := array{shape: []int{x.shape[0], n}}
	for row := range slices.Chunk(x.data, k) {
		for j := range n {
			y.data = append(y.data, b.data[j]+dot(row, w.data[j*k:(j+1)*k]))
		}
	}
	return y
}

func dot(a, b []float64) float64 {
	sum := 0.0
	for k := range a {
		sum += a[k] * b[k]
	}
	return sum
}

// lstm runs a forward LSTM with the gate order i, o, f, c. y is zero beyond each row's length, and last is each row's
// final h.
func lstm(x, w, u, b, lengths array) (y, last array) {
	steps, batch, input := x.shape[0], x.shape[1], x.shape[2]
	hidden := u.shape[2]
	y = array{[]int{steps, 1, batch, hidden}, make([]float64, steps*batch*hidden)}
	last = array{[]int{1, batch, hidden}, make([]float64, batch*hidden)}
	for n := range batch {
		h, c := make([]float64, hidden), make([]float64, hidden)
		for t := range int(lengths.data[n]) {
			from := x.data[(t*batch+n)*input : (t*batch+n+1)*input]
			gates := make([]float64, 4*hidden)
			for g := range gates {
				gates[g] = dot(from, w.data[g*input:(g+1)*input]) + dot(h, u.data[g*hidden:(g+1)*hidden]) + b.data[g] + b.data[4*hidden+g]
			}
			for k := range hidden {
				i, o, f := sigmoid(gates[k]), sigmoid(gates[hidden+k]), sigmoid(gates[2*hidden+k])
				c[k] = f*c[k] + i*math.Tanh(gates[3*hidden+k])
				h[k] = o * math.Tanh(c[k])
			}
			copy(y.data[(t*batch+n)*hidden:], h)
		}
		copy(last.data[n*hidden:], h)
	}
	return y, last
}
