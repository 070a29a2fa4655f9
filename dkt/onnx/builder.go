package onnx

import "fmt"

// value is the name of a tensor in a graph.
type value string

// builder collects the nodes of a graph, in the order of computation.
type builder struct {
	graph  message // a GraphProto
	values *int    // counter for unique names, shared with all subgraphs
}

func newBuilder(name string) *builder { return (&builder{values: new(int)}).subgraph(name) }

// subgraph returns a builder for a branch of an If or the body of a Loop. Its nodes may read the values of b.
func (b *builder) subgraph(name string) *builder {
	sub := &builder{values: b.values}
	sub.graph.addString(2, name)
	return sub
}

func (b *builder) newValue(prefix string) value {
	*b.values++
	return value(fmt.Sprintf("%s_%d", prefix, *b.values))
}

// op adds a node with one output. Each argument must be a value (an input), an int or []int (a constant input), or a
// message (an attribute).
func (b *builder) op(op string, args ...any) value { return b.opWithOutputs(1, op, args...)[0] }

// opWithOutputs is op for a node with n outputs.
func (b *builder) opWithOutputs(n int, op string, args ...any) []value {
	var in, names []string
	var attributes []message
	for _, a := range args {
		switch a := a.(type) {
		case value:
			in = append(in, string(a))
		case int:
			in = append(in, string(b.ints(nil, a)))
		case []int:
			in = append(in, string(b.ints([]int{len(a)}, a...)))
		case message:
			attributes = append(attributes, a)
		default:
			panic(fmt.Sprintf("onnx: an argument of %s is a %T", op, a))
		}
	}
	out := make([]value, n)
	for k := range out {
		out[k] = b.newValue(op)
		names = append(names, string(out[k]))
	}
	node := nodeProto(op, in, names, attributes...)
	if op == "LabelEncoder" {
		node.addString(7, mlDomain)
	}
	b.graph.addBytes(1, node)
	return out
}

// ints adds a constant of int64s.
func (b *builder) ints(shape []int, data ...int) value {
	v := b.newValue("ints")
	b.graph.addBytes(5, intTensor(string(v), shape, data...))
	return v
}

// floats adds a constant of float32s. Its name begins with prefix.
func (b *builder) floats(prefix string, shape []int, data ...float32) value {
	v := b.newValue(prefix)
	b.graph.addBytes(5, floatTensor(string(v), shape, data))
	return v
}

// texts adds a constant list of strings.
func (b *builder) texts(data ...string) value {
	v := b.newValue("texts")
	b.graph.addBytes(5, textTensor(string(v), data))
	return v
}

// input adds the graph's next input.
func (b *builder) input(name value, typeProto message) value {
	b.graph.addBytes(11, valueInfo(string(name), typeProto))
	return name
}

// output makes v the graph's next output.
func (b *builder) output(name value, typeProto message, v value) {
	b.graph.addBytes(1, nodeProto("Identity", []string{string(v)}, []string{string(name)}))
	b.graph.addBytes(12, valueInfo(string(name), typeProto))
}

// optionalInput adds an input that the caller may omit. The returned value is the input if it is given, and fallback
// otherwise.
func (b *builder) optionalInput(name value, typeProto message, fallback value) value {
	b.input(name, optionalType(typeProto))
	given := b.subgraph(string(name) + " is given")
	missing := b.subgraph(string(name) + " is left out")
	given.output(b.newValue(string(name)), nil, given.op("OptionalGetElement", name))
	missing.output(b.newValue(string(name)), nil, fallback)
	return b.op("If", b.op("OptionalHasElement", name), graphAttribute("then_branch", given.graph), graphAttribute("else_branch", missing.graph))
}

// inputAsLongAs is like optionalInput, but the input (a list, or a matrix of the given width) must have as many rows as
// the list named otherName. On a mismatch, a Reshape node fails, and the node's name explains the problem. Without this
// check, the operators would silently broadcast a list of one entry or skip an empty list.
func (b *builder) inputAsLongAs(otherName string, other, name value, typeProto message, fallback value, width ...int) value {
	shape := b.op("Shape", other)
	if width != nil {
		shape = b.op("Concat", shape, width, axis(0))
	}
	in := []string{string(b.optionalInput(name, typeProto, fallback)), string(shape)}
	checked := fmt.Sprintf("%s_must_be_as_long_as_%s", name, otherName)
	b.graph.addBytes(1, nodeProto("Reshape", in, []string{checked}, intAttribute("allowzero", 1)))
	return value(checked)
}

func axis(n int) message { return intAttribute("axis", n) }

func (b *builder) cast(v value, kind int) value { return b.op("Cast", v, intAttribute("to", kind)) }

// length returns the size of a tensor's first dimension, as a scalar.
func (b *builder) length(v value) value { return b.op("Gather", b.op("Shape", v), 0) }

// column returns the entries of a tensor that have index k in its second dimension.
func (b *builder) column(v value, k int) value { return b.op("Gather", v, k, axis(1)) }

// columns returns a matrix whose columns are these lists. They must be equally long.
func (b *builder) columns(lists ...value) value {
	args := []any{axis(1)}
	for _, v := range lists {
		args = append(args, b.op("Unsqueeze", v, []int{1}))
	}
	return b.op("Concat", args...)
}

// lookUp maps each name to its 1-based index in keys, or to 0 if it is not in keys.
func (b *builder) lookUp(names value, keys []string) value {
	if len(keys) == 0 { // LabelEncoder requires at least one key
		return b.op("Expand", 0, b.op("Shape", names))
	}
	numbers := make([]int, len(keys))
	for k := range numbers {
		numbers[k] = k + 1
	}
	return b.op("LabelEncoder", names,
		textsAttribute("keys_strings", keys), intsAttribute("values_int64s", numbers...), intAttribute("default_int64", 0))
}
