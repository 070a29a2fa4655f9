package onnx

import (
	"slices"

	"cohort/kernels"
)

// table holds LSTM states. Each row is the state of one stream after one answer. A student's state is a table with the
// latest row for the student, for each skill and for each item.
type table struct {
	names value // [rows]: name of the skill or item
	marks value // [rows, 3]: stream, position and time; see streamMark
	cells value // [rows, 2H]: h, then c
}

// Column indices of table.marks. The last constant is the number of columns.
const (
	streamMark   = iota
	positionMark // zero-based position among the student's answers
	answeredMark // time of the answer in milliseconds, or 0 if unknown
	marks
)

// reading holds the LSTM states from which one run of the graph predicts its answers and questions.
type reading struct {
	table               // an empty row 0, then the input state's rows, then three rows per answer
	rows          value // [T + Q, 3]: the row that each answer or question reads in each stream
	lastAnswered  value // the time of the student's last answer
	firstPosition value // the position of the first of the T answers
	state         table // the state after the answers
}

func (b rektBuilder) stateInputs() table {
	width := 2*b.shape.Hidden + b.sumColumns()
	names := b.optionalInput("state_names", tensorType(texts, "rows"), b.texts())
	matrix := func(name value, kind, width int, empty value) value {
		return b.inputAsLongAs("state_names", names, name, tensorType(kind, "rows", width), empty, width)
	}
	return table{
		names: names, marks: matrix("state_marks", int64s, marks, b.ints([]int{0, marks})),
		cells: matrix("state_cells", float, width, b.floats("cells", []int{0, width})),
	}
}

func (b rektBuilder) stateOutputs(s table) {
	b.output("next_state_names", tensorType(texts, "next_rows"), s.names)
	b.output("next_state_marks", tensorType(int64s, "next_rows", marks), s.marks)
	b.output("next_state_cells", tensorType(float, "next_rows", 2*b.shape.Hidden+b.sumColumns()), s.cells)
}

// readAnswers runs the LSTMs over the answers, starting from the state in the first argument. x is the LSTMs' input,
// with shape [T, H]. names is the result of namesByStream for the answers and the questions.
func (b rektBuilder) readAnswers(had table, a answers, x, names value, memory int) (r reading) {
	width := 2 * b.shape.Hidden
	had = b.concatTables(table{b.texts(""), b.ints([]int{1, marks}, streams, -1, 0), b.floats("cells", []int{1, width}, make([]float32, width)...)}, had)
	count := b.length(a.skill)
	order := b.op("Range", 0, count, 1)
	r.firstPosition = b.op("Add", b.op("ReduceMax", b.column(had.marks, positionMark), intAttribute("keepdims", 0)), 1)
	positions := b.op("Add", order, r.firstPosition)
	firstRows := b.op("Add", b.op("Mul", order, streams), b.length(had.names))

	added := b.op("Range", 0, b.op("Mul", count, streams), 1)
	answerOf := b.op("Div", added, streams)
	addedMarks := b.columns(b.op("Mod", added, streams), b.op("Gather", positions, answerOf), b.op("Gather", a.answered, answerOf))
	r.marks = b.op("Concat", had.marks, addedMarks, axis(0))

	hadSlots, slots, empty := b.assignSlots(had, names)
	last := b.op("ScatterElements", empty, hadSlots, b.op("Range", 0, b.length(had.names), 1))
	body := b.loopBody(steps{
		slots: slots, gates: b.inputGates(x), joins: a.joins, positions: positions, expiries: b.expiries(r.marks, memory),
		rows: b.op("Add", b.op("Unsqueeze", firstRows, []int{1}), []int{studentStream, skillStream, itemStream}),
	})
	out := b.opWithOutputs(5, "Loop", count, value(""), last, last, b.op("Gather", had.cells, last), graphAttribute("body", body))
	last = out[0]
	read := out[3]
	cells := out[4]

	r.names = b.op("Concat", had.names, b.op("Gather", names, added), axis(0))
	r.cells = b.op("Concat", had.cells, b.op("Reshape", cells, []int{-1, width}), axis(0))
	askSlots := b.op("Gather", slots, b.op("Range", count, b.length(slots), 1))
	r.rows = b.op("Concat", read, b.op("Gather", last, askSlots), axis(0))
	r.lastAnswered = b.op("Gather", b.column(r.marks, answeredMark), b.op("Gather", last, 0))
	kept := b.op("Compress", last, b.op("Greater", last, 0))
	r.state = table{b.op("Gather", r.names, kept), b.op("Gather", r.marks, kept), b.op("Gather", r.cells, kept)}
	return r
}

func (b rektBuilder) concatTables(s, t table) table {
	return table{b.op("Concat", s.names, t.names, axis(0)), b.op("Concat", s.marks, t.marks, axis(0)), b.op("Concat", s.cells, t.cells, axis(0))}
}

// assignSlots gives each distinct (name, stream) pair a number, its slot, so that the loop need not compare strings. It
// returns the slot of each table row, the slot of each name (with shape [N, 3]), and a list with one zero per slot.
// Slot 0 belongs to the student stream, whose pair sorts first. That pair can be missing only if there are no answers,
// and then every slot refers to the empty row 0.
func (b rektBuilder) assignSlots(had table, names value) (ofTable, ofNames, zeros value) {
	numbers := b.opWithOutputs(3, "Unique", b.op("Concat", had.names, names, axis(0)))[2]
	stream := b.op("Concat", b.column(had.marks, streamMark), b.op("Mod", b.op("Range", 0, b.length(names), 1), streams), axis(0))
	pairs := b.opWithOutputs(3, "Unique", b.op("Add", b.op("Mul", numbers, streams+1), stream))
	slots := b.opWithOutputs(2, "Split", pairs[2], b.op("Concat", b.op("Shape", had.names), b.op("Shape", names), axis(0)))
	return slots[0], b.op("Reshape", slots[1], []int{-1, streams}), b.op("Expand", 0, b.op("Shape", pairs[0]))
}

// inputGates returns x·Wx + B of each answer and stream, [T, 3, 1, 4H].
func (b rektBuilder) inputGates(x value) value {
	h := b.shape.Hidden
	args := []any{axis(1)}
	for _, stream := range streamNames() {
		product := b.op("MatMul", x, b.floats(stream+".Wx", []int{h, kernels.Gates * h}, b.tensors[stream+".Wx"]...))
		args = append(args, b.op("Add", product, b.floats(stream+".B", []int{kernels.Gates * h}, b.tensors[stream+".B"]...)))
	}
	return b.op("Reshape", b.op("Concat", args...), []int{-1, streams, 1, kernels.Gates * h})
}

// steps holds the loop's inputs. All but expiries have one entry per answer in the first dimension.
type steps struct {
	slots     value // see assignSlots
	rows      value // [T, 3]: the table rows that the answer creates
	gates     value // see inputGates
	joins     value // see answers.joins
	positions value // see positionMark
	expiries  value // one entry per table row; see rektBuilder.expiries
}

// loopBody returns the GraphProto that processes one answer. The loop carries three lists, indexed by slot (see
// assignSlots): "last" is the latest table row, "known" is the latest row before the current group of answers submitted
// together, and "cells" is the latest LSTM state. Each iteration outputs the rows from which the answer is predicted,
// and the three LSTM states after the answer.
func (b rektBuilder) loopBody(s steps) message {
	h := b.shape.Hidden
	rowsType := tensorType(int64s, "slots")
	cellsType := tensorType(float, "slots", 2*h)
	b.builder = b.subgraph("answer")
	t := b.input("t", tensorType(int64s))
	running := b.input("running", tensorType(bools))
	last := b.input("last", rowsType)
	known := b.input("known", rowsType)
	cells := b.input("cells", cellsType)

	slots := b.op("Gather", s.slots, t)
	expired := b.op("GreaterOrEqual", b.op("Gather", s.positions, t), b.op("Gather", s.expiries, last))
	last = b.op("Where", expired, 0, last)
	known = b.op("Where", b.op("Gather", s.joins, t), known, last)
	where := b.op("Unsqueeze", slots, []int{1})
	remembered := b.cast(b.op("Greater", b.op("Gather", last, where), 0), float)
	after := b.lstmStep(b.op("Gather", s.gates, t), b.op("Mul", b.op("Gather", cells, slots), remembered))

	b.output("next_running", tensorType(bools), running)
	b.output("next_last", rowsType, b.op("ScatterND", last, where, b.op("Gather", s.rows, t)))
	b.output("next_known", rowsType, known)
	b.output("next_cells", cellsType, b.op("ScatterND", cells, where, after))
	b.output("read", tensorType(int64s, streams), b.op("Gather", known, slots))
	b.output("after", tensorType(float, streams, 2*h), after)
	return b.graph
}

// lstmStep advances the three streams' LSTM states, with shape [3, 2H], by one answer. ONNX's LSTM operator cannot be
// used, because each answer resumes the states of a different skill and item.
func (b rektBuilder) lstmStep(gates, before value) value {
	h := b.shape.Hidden
	u := b.floats("U", []int{streams, h, kernels.Gates * h}, slices.Concat(b.tensors["student.U"], b.tensors["skill.U"], b.tensors["item.U"])...)
	hc := b.opWithOutputs(2, "Split", b.op("Unsqueeze", before, []int{1}), axis(2))
	z := b.opWithOutputs(kernels.Gates, "Split", b.op("Add", gates, b.op("MatMul", hc[0], u)), axis(2))
	i := b.op("Sigmoid", z[0])
	f := b.op("Sigmoid", z[1])
	g := b.op("Tanh", z[2])
	o := b.op("Sigmoid", z[3])
	c := b.op("Add", b.op("Mul", f, hc[1]), b.op("Mul", i, g))
	return b.op("Reshape", b.op("Concat", b.op("Mul", o, b.op("Tanh", c)), c, axis(2)), []int{streams, 2 * h})
}
