package onnx_test

import (
	"cmp"
	"maps"
	"slices"
	"testing"
)

// runtime evaluates a file's graph in float64, following the ONNX operator specification. It implements only the
// operators and attributes that the exported graphs use.
type runtime struct {
	t     *testing.T
	main  *graph
	codes map[string]float64 // numeric code of each string
	names map[float64]string // inverse of codes
}

// graph is a GraphProto.
type graph struct {
	constants map[string]array
	in, out   []string
	nodes     []node
}

type node struct {
	op      string
	in, out []string
	numbers map[string][]int // integer attributes by name; texts and graphs hold the other attributes
	texts   map[string][]string
	graphs  map[string]*graph
}

// scope holds the values of a graph. outer is the scope of the enclosing graph.
type scope struct {
	values map[string]array
	outer  *scope
}

func (s *scope) find(name string) (a array, ok bool) {
	for ; s != nil && !ok; s = s.outer {
		a, ok = s.values[name]
	}
	return a, ok
}

func load(t *testing.T, file []byte) runtime {
	t.Helper()
	r := runtime{t: t, codes: map[string]float64{}, names: map[float64]string{}}
	r.main = r.readGraph(read(t, file).parts[7][0])
	return r
}

// code returns the number that represents a string in arrays. It is never an integer, so it cannot be confused with an
// index or a count.
func (r runtime) code(s string) float64 {
	if _, ok := r.codes[s]; !ok {
		code := float64(len(r.codes)) + 0.5
		r.codes[s], r.names[code] = code, s
	}
	return r.codes[s]
}

func (r runtime) texts(all []string) array {
	a := array{shape: []int{len(all)}}
	for _, s := range all {
		a.data = append(a.data, r.code(s))
	}
	return a
}

func (r runtime) readGraph(b []byte) *graph {
	f, g := read(r.t, b), &graph{constants: map[string]array{}}
	for _, b := range f.parts[5] {
		name, a := r.tensor(b)
		g.constants[name] = a
	}
	for _, b := range f.parts[11] {
		g.in = append(g.in, read(r.t, b).texts(1)[0])
	}
	for _, b := range f.parts[12] {
		g.out = append(g.out, read(r.t, b).texts(1)[0])
	}
	for _, b := range f.parts[1] {
		f := read(r.t, b)
		n := node{f.texts(4)[0], f.texts(1), f.texts(2), map[string][]int{}, map[string][]string{}, map[string]*graph{}}
		for _, b := range f.parts[5] {
			a := read(r.t, b)
			name := a.texts(1)[0]
			n.numbers[name], n.texts[name] = append(a.numbers[3], a.numbers[8]...), a.texts(9)
			for _, b := range a.parts[6] {
				n.graphs[name] = r.readGraph(b)
			}
		}
		g.nodes = append(g.nodes, n)
	}
	return g
}

// run returns the outputs of the file's graph. Optional inputs may be left out.
func (r runtime) run(in map[string]array) []array {
	for name := range in {
		if !slices.Contains(r.main.in, name) {
			r.t.Fatalf("the graph has no input %s", name)
		}
	}
	return r.runGraph(r.main, &scope{values: in})
}

func (r runtime) runGraph(g *graph, outer *scope) (out []array) {
	s := &scope{maps.Clone(g.constants), outer}
	for _, n := range g.nodes {
		var in []array
		for _, name := range n.in {
			a, ok := s.find(name)
			if n.op == "OptionalHasElement" {
				a = scalar(truth(ok))
			} else if !ok && name != "" {
				r.t.Fatalf("%s reads %q, which nothing has made", n.op, name)
			}
			in = append(in, a)
		}
		for k, a := range r.runNode(n, in, s) {
			s.values[n.out[k]] = a
		}
	}
	for _, name := range g.out {
		out = append(out, s.values[name])
	}
	return out
}

func (n node) axis() int { return append(n.numbers["axis"], 0)[0] }

// expect fails the test unless the node's attribute equals want, the only value that this runtime implements.
func (r runtime) expect(n node, attribute string, want ...int) {
	if !slices.Equal(n.numbers[attribute], want) {
		r.t.Fatalf("%s of %s is %v, want %v", attribute, n.op, n.numbers[attribute], want)
	}
}

func (r runtime) runNode(n node, in []array, s *scope) []array {
	switch n.op {
	case "If":
		return r.runGraph(n.graphs[[]string{"else_branch", "then_branch"}[in[0].ints()[0]]], s)
	case "Loop":
		return r.runLoop(n.graphs["body"], in[0].ints()[0], in[2:], s)
	case "Split":
		return split(in, n.axis(), len(n.out))
	case "Unique":
		return unique(in[0], func(a, b float64) int { return cmp.Or(cmp.Compare(r.names[a], r.names[b]), cmp.Compare(a, b)) })
	case "LSTM":
		r.expect(n, "hidden_size", in[2].shape[2])
		y, last := lstm(in[0], in[1], in[2], in[3], in[4])
		return []array{y, last}
	}
	if f := elementwise[n.op]; f != nil {
		return []array{broadcast(f, in...)}
	}
	return []array{r.runSimple(n, in)}
}

// runLoop runs a Loop body. If there are no iterations, it cannot infer the shapes of the scan outputs, so it assumes
// the shapes of the rekt graph.
func (r runtime) runLoop(body *graph, rounds int, carried []array, s *scope) []array {
	if rounds == 0 {
		return append(carried, array{shape: []int{0, 3}}, array{shape: []int{0, 3, carried[2].shape[1]}})
	}
	yielded := make([]array, len(body.out)-1-len(carried))
	for t := range rounds {
		in := map[string]array{}
		for k, a := range append([]array{scalar(float64(t)), scalar(1)}, carried...) {
			in[body.in[k]] = a
		}
		out := r.runGraph(body, &scope{in, s})[1:]
		carried = out[:len(carried)]
		for k, a := range out[len(carried):] {
			yielded[k] = array{append([]int{t + 1}, a.shape...), append(yielded[k].data, a.data...)}
		}
	}
	return slices.Concat(carried, yielded)
}

// runSimple computes the nodes with one output that are not elementwise.
func (r runtime) runSimple(n node, in []array) array {
	x := in[0]
	switch n.op {
	case "Identity", "Cast", "OptionalHasElement", "OptionalGetElement":
		return x
	case "Shape":
		return list(x.shape)
	case "Range":
		return span(x.ints()[0], in[1].ints()[0])
	case "Gather":
		return gather(x, in[1], n.axis())
	case "Slice":
		return gather(x, span(in[1].ints()[0], len(x.data)+in[2].ints()[0]), 0) // the end index is negative and counts from the back
	case "Concat":
		return concat(in, n.axis())
	case "Reshape":
		return reshape(x, in[1].ints())
	case "Unsqueeze":
		return reshape(x, slices.Insert(slices.Clone(x.shape), in[1].ints()[0], 1))
	case "Squeeze":
		return reshape(x, slices.Delete(slices.Clone(x.shape), in[1].ints()[0], in[1].ints()[0]+1))
	case "Expand":
		return broadcast(func(v []float64) float64 { return v[0] }, x, array{in[1].ints(), make([]float64, size(in[1].ints()))})
	case "ScatterND", "ScatterElements":
		return scatter(x, in[1], in[2])
	case "Compress":
		return gather(x, list(slices.DeleteFunc(span(0, len(x.data)).ints(), func(k int) bool { return in[1].data[k] == 0 })), 0)
	case "ReduceMax":
		r.expect(n, "keepdims", 0)
		return scalar(slices.Max(x.data))
	case "LabelEncoder":
		values := slices.Concat(n.numbers["default_int64"], n.numbers["values_int64s"])
		return broadcast(func(v []float64) float64 {
			return float64(values[slices.Index(n.texts["keys_strings"], r.names[v[0]])+1])
		}, x)
	case "CumSum":
		return cumulativeRows(x)
	case "MatMul":
		return matMul(x, in[1])
	case "Transpose":
		r.expect(n, "perm", 1, 0, 2)
		return transpose(x)
	case "Gemm":
		r.expect(n, "transB", 1)
		return gemm(x, in[1], in[2])
	}
	r.t.Fatalf("the graph has a node %s", n.op)
	return array{}
}

// ask runs a file of kind dkt on histories that are padded to one length.
func ask(t *testing.T, file []byte, in [][]int32) [][]float64 {
	t.Helper()
	longest := 0
	for _, h := range in {
		longest = max(longest, len(h))
	}
	x, lengths := array{[]int{len(in), longest}, make([]float64, len(in)*longest)}, array{shape: []int{len(in)}}
	for n, h := range in {
		for t, interaction := range h {
			x.data[n*longest+t] = float64(interaction)
		}
		lengths.data = append(lengths.data, float64(len(h)))
	}
	out := load(t, file).run(map[string]array{"interactions": x, "lengths": lengths})[0]
	return slices.Collect(slices.Chunk(out.data, out.shape[1]))
}
