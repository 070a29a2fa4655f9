package onnx

import "cohort/kernels/rekt"

// errorSums is the number of sums from which a student's correction is computed: Σ(y − p) and Σp(1 − p). They are the
// last columns of the state's cells, and are equal in all rows.
const errorSums = 2

// sumColumns returns the number of columns that the state's cells have for the sums.
func (b rektBuilder) sumColumns() int {
	if b.model.CorrectsStudents {
		return errorSums
	}
	return 0
}

// splitSums returns the input state without its sums, and the sums with shape [1, 2].
func (b rektBuilder) splitSums(had table) (table, value) {
	parts := b.opWithOutputs(2, "Split", had.cells, []int{2 * b.shape.Hidden, errorSums}, axis(1))
	had.cells = parts[0]
	return had, b.op("Gather", b.op("Concat", parts[1], b.noSums(), axis(0)), []int{0})
}

// joinSums is the inverse of splitSums.
func (b rektBuilder) joinSums(s table, sums value) table {
	shape := b.op("Concat", b.op("Shape", s.names), []int{errorSums}, axis(0))
	s.cells = b.op("Concat", s.cells, b.op("Expand", sums, shape), axis(1))
	return s
}

func (b rektBuilder) noSums() value { return b.floats("no_sums", []int{1, errorSums}, 0, 0) }

// errorTotals holds the running totals of a student's prediction errors.
type errorTotals struct {
	// rows has shape [T + 2, 2]: zeros, the input state's sums, and the totals after each answer. It has double
	// precision, because sums are differences of totals.
	rows   value
	first  value // position of the first of the T answers
	memory int
}

// totalErrors adds the errors of the answers to the input state's sums. p is P(correct) of each answer without the
// student's correction, and known is the position of the last answer from which it was predicted, or −1. An answer
// counts only if the state has not been reset since that position.
func (b rektBuilder) totalErrors(had, p, right, known value, r reading, memory int) errorTotals {
	t := errorTotals{first: r.firstPosition, memory: memory}
	positions := b.op("Add", b.op("Range", 0, b.length(p), 1), t.first)
	counts := b.cast(b.op("GreaterOrEqual", known, b.lastReset(positions, memory)), float)
	excess := b.op("Sub", b.cast(right, float), p)
	variance := b.op("Mul", p, b.op("Sub", b.floats("one", nil, 1), p))
	terms := b.columns(b.op("Mul", excess, counts), b.op("Mul", variance, counts))
	t.rows = b.op("CumSum", b.cast(b.op("Concat", b.noSums(), had, terms, axis(0)), double), 0)
	return t
}

// sumsAfter returns the sums after the answer at each of N positions, with shape [N, 2]. The sums are 0 for position −1.
func (b rektBuilder) sumsAfter(t errorTotals, positions value) value {
	from := b.atLeastZero(b.op("Add", b.op("Sub", b.lastReset(b.atLeastZero(positions), t.memory), t.first), 1))
	to := b.op("Where", b.op("Equal", positions, -1), from, b.op("Add", b.op("Sub", positions, t.first), 2))
	return b.cast(b.op("Sub", b.op("Gather", t.rows, to), b.op("Gather", t.rows, from)), float)
}

// correctStudent returns the logits with the student's correction but without the items', and the sums after the last
// answer. had holds the input state's sums, and parts is the list [T, Q].
func (b rektBuilder) correctStudent(z headLogits, byItem, had, right, parts value, r reading, memory int) (logits, sums value) {
	ofAnswers := func(v value) value { return b.opWithOutputs(2, "Split", v, parts)[0] }
	known := b.op("Gather", b.column(r.marks, positionMark), b.column(r.rows, studentStream))
	p := ofAnswers(b.op("Sigmoid", b.op("Add", z.faded, byItem)))
	totals := b.totalErrors(had, p, right, ofAnswers(known), r, memory)

	before := b.sumsAfter(totals, known)
	shrunk := b.op("Add", b.column(before, 1), b.floats("prior", nil, rekt.StudentPrior))
	correction := b.op("Mul", b.column(before, 0), b.op("Reciprocal", shrunk))
	logits = b.op("Add", z.faded, correction)
	if b.shape.Floor {
		logits = b.op("Max", logits, b.op("Min", b.op("Add", z.unfaded, correction), z.floor))
	}
	last := b.op("Add", b.op("Shape", right), b.op("Sub", r.firstPosition, 1))
	return logits, b.sumsAfter(totals, last)
}
