package onnx

import (
	"slices"

	"cohort/kernels"
	"cohort/kernels/rekt"
)

// Pause length buckets (see "Clocks" in kernels/DESIGN.md). rekt.PauseBounds gives the boundaries between the buckets
// from shortPause upwards.
const (
	noPause = iota
	unknownPause
	shortPause
)

// headLogits holds the logits of N questions, without corrections.
type headLogits struct {
	faded   value // after forgetting
	unfaded value // before forgetting; set only with Shape.Floor
	floor   value // for a new student; set only with Shape.Floor
}

// logits returns the logits of N questions. planned is 1 for questions asked at a planned date, and embedded is the
// result of embed.
func (b rektBuilder) logits(q questions, planned, embedded value, r reading) headLogits {
	h := b.shape.Hidden
	noItem := b.op("Equal", b.lookUp(q.item, []string{""}), 1)
	rows := [streams]value{b.column(r.rows, studentStream), b.column(r.rows, skillStream), b.op("Where", noItem, 0, b.column(r.rows, itemStream))}

	units := b.opWithOutputs(2, "Split", r.cells, axis(1))[0]
	joined := b.op("Concat", b.op("Gather", units, rows[0]), b.op("Gather", units, rows[1]), b.op("Gather", units, rows[2]), embedded, axis(1))
	a := b.op("Add", b.op("MatMul", joined, b.matrix("Wo")), b.matrix("Bo"))
	a = b.op("Add", a, b.op("Gather", b.matrix("Ts"), b.gapRows(r, rows[studentStream], rows[skillStream])))
	a = b.op("Add", a, b.op("Gather", b.matrix("Ti"), b.op("Where", noItem, b.unknownItem(), b.gapRows(r, rows[studentStream], rows[itemStream]))))

	weights := b.tensors["w"]
	if b.shape.Floor {
		weights = make([]float32, h) // start from zero, so that w collects only the negated forgetting terms (see pauseTables)
	}
	w := b.rowsOf("w", weights)
	var lengths [streams]value
	if b.shape.Clocks != rekt.NoClock {
		for k, stream := range streamNames() {
			lengths[k] = b.pauseLengths(q.asked, planned, r, rows[k])
			rhythm, forgotten := b.pauseTables(stream)
			a = b.op("Add", a, b.op("Gather", rhythm, lengths[k]))
			w = b.op("Sub", w, b.op("Gather", forgotten, lengths[k]))
		}
	}
	output := b.op("Relu", a)
	if !b.shape.Floor {
		return headLogits{faded: b.outputLayer(output, w)}
	}
	z := b.outputLayer(output, b.matrix("w"))
	floor := b.floors(embedded, noItem)
	divisor := b.op("Sub", b.floats("one", nil, 1), b.sumRows(b.op("Mul", output, w), h)) // 1 + the amount forgotten (Y in kernels/DESIGN.md)
	if d := b.model.DefaultForgetting; d != nil {
		amounts := rekt.DefaultAmounts(*d)
		byPause := b.floats("default_forgetting", []int{len(amounts)}, amounts...)
		divisor = b.op("Add", divisor, b.op("Gather", byPause, lengths[skillStream]))
	}
	faded := b.op("Min", z, b.op("Add", floor, b.op("Mul", b.op("Relu", b.op("Sub", z, floor)), b.op("Reciprocal", divisor))))
	return headLogits{faded: faded, unfaded: z, floor: floor}
}

// outputLayer returns the dot product of each row of output with w, plus the output bias.
func (b rektBuilder) outputLayer(output, w value) value {
	return b.op("Add", b.sumRows(b.op("Mul", output, w), b.shape.Hidden), b.floats("b", nil, b.tensors["b"]...))
}

// floors returns each question's logit for a new student. Forgetting never pushes a prediction below this floor.
func (b rektBuilder) floors(embedded, noItem value) value {
	h := b.shape.Hidden
	start := slices.Clone(b.tensors["Bo"])
	for _, table := range []string{"Ts", "student.Tr", "skill.Tr", "item.Tr"} {
		for u, v := range b.tensors[table][:h] { // row 0 means no earlier answer
			start[u] += v
		}
	}
	a := b.op("Add", b.op("MatMul", embedded, b.rowsOf("Wo.question", b.tensors["Wo"][streams*h*h:])), b.rowsOf("new_student", start))
	a = b.op("Add", a, b.op("Gather", b.matrix("Ti"), b.op("Where", noItem, b.unknownItem(), 0)))
	return b.outputLayer(b.op("Relu", a), b.matrix("w"))
}

// unknownItem returns the row of the weight table Ti to use for a question without an item.
func (b rektBuilder) unknownItem() int { return len(b.tensors["Ti"])/b.shape.Hidden - 1 }

// sumRows returns the row sums of a float matrix with the given number of columns.
func (b rektBuilder) sumRows(matrix value, columns int) value {
	return b.op("Reshape", b.op("MatMul", matrix, b.floats("ones", []int{columns, 1}, slices.Repeat([]float32{1}, columns)...)), []int{-1})
}

// gapRows measures how many answers ago the student last practised each question's skill or item, and returns the
// matching row of the weight table Ts or Ti. Both arguments index r.table: student is the last answer visible to the
// question, and rows is the last answer on its skill or item.
func (b rektBuilder) gapRows(r reading, student, rows value) value {
	var gaps []int
	for _, row := range rekt.GapRows() {
		gaps = append(gaps, int(row))
	}
	positions := b.column(r.marks, positionMark)
	ago := b.op("Sub", b.op("Add", b.op("Gather", positions, student), 1), b.op("Gather", positions, rows))
	return b.op("Gather", gaps, b.op("Where", b.op("Equal", rows, 0), 0, b.op("Min", ago, len(gaps)-1)))
}

// pauseLengths returns each question's pause bucket. The pause lasts from the earlier answer, given as a row of
// r.table, until the question is asked.
func (b rektBuilder) pauseLengths(asked, planned value, r reading, rows value) value {
	var bounds []int
	for _, bound := range rekt.PauseBounds(b.shape.Clocks) {
		bounds = append(bounds, int(bound))
	}
	answered := b.op("Gather", b.column(r.marks, answeredMark), rows)
	reached := b.op("GreaterOrEqual", b.op("Unsqueeze", b.op("Sub", asked, answered), []int{1}), bounds)
	lengths := b.op("Add", b.cast(b.sumRows(b.cast(reached, float), len(bounds)), int64s), shortPause)
	lengths = b.op("Max", lengths, b.op("Mul", planned, b.longPause()))
	lengths = b.op("Where", b.op("Or", b.op("Equal", asked, 0), b.op("Equal", answered, 0)), unknownPause, lengths)
	return b.op("Where", b.op("Equal", rows, 0), noPause, lengths)
}

// longPause returns the last pause bucket that has its own row in the weight table Tr. Longer pauses share that row,
// and cause forgetting.
func (b rektBuilder) longPause() int { return len(b.tensors["student.Tr"])/b.shape.Hidden - 1 }

// pauseTables returns two tables for a stream, each with one row per pause bucket. A row of rhythm is added to the
// input of the head's ReLU. A row of forgotten (D in kernels/DESIGN.md) is subtracted from the output weights.
func (b rektBuilder) pauseTables(stream string) (rhythm, forgotten value) {
	h := b.shape.Hidden
	added := slices.Clone(b.tensors[stream+".Tr"])
	lost := make([]float32, len(added))
	for _, f := range b.tensors[stream+".F"] {
		added = append(added, added[len(added)-h])
		lost = append(lost, kernels.FMA(f, f, lost[len(lost)-h]))
	}
	return b.rowsOf(stream+".Tr", added), b.rowsOf(stream+".D", lost)
}

// corrections returns the logit offset that training estimated for each item.
func (b rektBuilder) corrections(items value) value {
	var names []string
	offsets := []float32{0}
	for _, q := range b.model.Questions {
		if q.Item != "" {
			names = append(names, q.Item)
			offsets = append(offsets, q.Correction())
		}
	}
	return b.op("Gather", b.floats("corrections", []int{len(offsets)}, offsets...), b.lookUp(items, names))
}
