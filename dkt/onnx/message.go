package onnx

import (
	"google.golang.org/protobuf/encoding/protowire"

	"cohort/kernels"
)

// message is a protobuf message under construction. Field numbers are those of onnx.proto3.
type message []byte

func (m *message) addInt(field protowire.Number, v int) {
	*m = protowire.AppendVarint(protowire.AppendTag(*m, field, protowire.VarintType), uint64(v))
}

func (m *message) addString(field protowire.Number, v string) {
	*m = protowire.AppendString(protowire.AppendTag(*m, field, protowire.BytesType), v)
}

func (m *message) addBytes(field protowire.Number, v message) {
	*m = protowire.AppendBytes(protowire.AppendTag(*m, field, protowire.BytesType), v)
}

// Element types of tensors.
const (
	float  = 1
	int32s = 6
	int64s = 7
	texts  = 8
	bools  = 9
	double = 11
)

// floatTensor returns a float32 TensorProto, for an initialiser.
func floatTensor(name string, shape []int, data []float32) message {
	return tensorProto(name, shape, float, kernels.AppendFloats(make([]byte, 0, 4*len(data)), data))
}

// intTensor returns an int64 TensorProto.
func intTensor(name string, shape []int, data ...int) message {
	var raw []byte
	for _, v := range data {
		raw = protowire.AppendFixed64(raw, uint64(v))
	}
	return tensorProto(name, shape, int64s, raw)
}

// textTensor returns a TensorProto with a list of strings.
func textTensor(name string, data []string) message {
	m := tensorHeader(name, []int{len(data)}, texts)
	for _, v := range data {
		m.addString(6, v)
	}
	return m
}

func tensorProto(name string, shape []int, kind int, raw []byte) message {
	m := tensorHeader(name, shape, kind)
	m.addBytes(9, raw)
	return m
}

func tensorHeader(name string, shape []int, kind int) message {
	var m message
	for _, d := range shape {
		m.addInt(1, d)
	}
	m.addInt(2, kind)
	m.addString(8, name)
	return m
}

// valueInfo returns the ValueInfoProto of an input or output. Within a subgraph, typeProto may be nil, and the type is
// then inferred.
func valueInfo(name string, typeProto message) message {
	var m message
	m.addString(1, name)
	if typeProto != nil {
		m.addBytes(2, typeProto)
	}
	return m
}

// tensorType returns the TypeProto of a tensor. Each dimension is an int, or a string that names a variable one.
func tensorType(kind int, shape ...any) message {
	var dims, of, m message
	for _, d := range shape {
		var dim message
		switch d := d.(type) {
		case int:
			dim.addInt(1, d)
		case string:
			dim.addString(2, d)
		}
		dims.addBytes(1, dim)
	}
	of.addInt(1, kind)
	of.addBytes(2, dims)
	m.addBytes(1, of)
	return m
}

// optionalType returns the TypeProto of an input that may be left out.
func optionalType(typeProto message) message {
	var of, m message
	of.addBytes(1, typeProto)
	m.addBytes(9, of)
	return m
}

// nodeProto returns a NodeProto. An optional input or output that is left out is "".
func nodeProto(op string, in, out []string, attributes ...message) message {
	var m message
	for _, name := range in {
		m.addString(1, name)
	}
	for _, name := range out {
		m.addString(2, name)
	}
	m.addString(3, out[len(out)-1]+" of "+op)
	m.addString(4, op)
	for _, a := range attributes {
		m.addBytes(5, a)
	}
	return m
}

// intAttribute returns an attribute with one integer.
func intAttribute(name string, v int) message {
	var m message
	m.addString(1, name)
	m.addInt(3, v)
	m.addInt(20, 2)
	return m
}

// intsAttribute returns an attribute with a list of integers.
func intsAttribute(name string, v ...int) message {
	var m message
	m.addString(1, name)
	for _, x := range v {
		m.addInt(8, x)
	}
	m.addInt(20, 7)
	return m
}

// textsAttribute returns an attribute with a list of strings.
func textsAttribute(name string, v []string) message {
	var m message
	m.addString(1, name)
	for _, x := range v {
		m.addString(9, x)
	}
	m.addInt(20, 8)
	return m
}

// graphAttribute returns an attribute with a GraphProto.
func graphAttribute(name string, graph message) message {
	var m message
	m.addString(1, name)
	m.addBytes(6, graph)
	m.addInt(20, 5)
	return m
}
