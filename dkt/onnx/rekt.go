package onnx

import (
	"fmt"
	"math"
	"slices"

	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

// A rekt model has three LSTMs, called streams, which track the student, each skill and each item. These are their
// indices, followed by their count.
const (
	studentStream = iota
	skillStream
	itemStream
	streams
)

func streamNames() [streams]string { return [...]string{"student", "skill", "item"} }

// anyTime is the default time of every answer, in Unix microseconds, if the caller passes no times. All pauses are then
// zero.
const anyTime = 1_000_000_000_000_000

// rektBuilder builds the graph of a rekt model. It follows "The architecture rekt" in kernels/DESIGN.md, and must
// predict the same as worker/model/rektmodel/network.go. In tensor shapes, T is the number of answers, Q is the number
// of questions to predict after them, and H is the number of hidden units.
type rektBuilder struct {
	*builder
	shape   kernels.Shape
	model   checkpoint.Model
	tensors map[string][]float32 // the weights, by their names in Shape.Tensors
}

// questions is a list of N questions, answered or not.
type questions struct {
	skill, item value // names; an empty item means none
	asked       value // time of the question in milliseconds, or 0 if unknown
}

// answers holds the T answers that are passed to one run of the graph.
type answers struct {
	questions
	right    value // 1 if correct, 0 if wrong
	answered value // time of the answer in milliseconds, or 0 if unknown
	joins    value // whether an answer was submitted together with the previous one
}

// rektGraph returns a rekt model as a GraphProto. The last argument is the capacity of the model's memory, in answers
// (see expiries).
func rektGraph(p *kernels.Params, m checkpoint.Model, memory int) message {
	b := rektBuilder{newBuilder(rekt.Name), p.Shape, m, map[string][]float32{}}
	data := m.ServedWeights(p).Data
	for _, t := range p.Shape.Tensors() {
		b.tensors[t.Name] = data[:t.Len()]
		data = data[t.Len():]
	}
	a := b.answerInputs()
	q, planned := b.questionInputs()
	had := b.stateInputs()
	var sums value
	if m.CorrectsStudents {
		had, sums = b.splitSums(had)
	}
	if m.SkillsOnly {
		a.item = b.noItems(a.item)
		q.item = b.noItems(q.item)
	}

	// The answers and the questions go through the embeddings and the head as one list.
	count := b.op("Shape", a.skill)
	askCount := b.op("Shape", q.skill)
	parts := b.op("Concat", count, askCount, axis(0))
	all := questions{skill: b.op("Concat", a.skill, q.skill, axis(0)), item: b.op("Concat", a.item, q.item, axis(0))}
	embedded := b.embed(all)
	x := b.op("Add", b.opWithOutputs(2, "Split", embedded, parts)[0], b.op("Gather", b.matrix("A"), a.right))
	r := b.readAnswers(had, a, x, b.namesByStream(all), memory)

	asked := b.op("Where", b.op("Equal", q.asked, 0), r.lastAnswered, q.asked)
	all.asked = b.op("Concat", a.asked, b.op("Expand", asked, askCount), axis(0))
	planned = b.op("Concat", b.op("Expand", 0, count), b.op("Expand", b.cast(planned, int64s), askCount), axis(0))
	z := b.logits(all, planned, embedded, r)
	byItem := b.corrections(all.item)
	logits := z.faded
	if m.CorrectsStudents {
		logits, sums = b.correctStudent(z, byItem, sums, a.right, parts, r, memory)
		r.state = b.joinSums(r.state, sums)
	}
	probabilities := b.opWithOutputs(2, "Split", b.op("Sigmoid", b.op("Add", logits, byItem)), parts)
	first := b.op("Equal", b.opWithOutputs(2, "Split", b.column(r.rows, studentStream), parts)[0], 0)

	b.output("p_before", tensorType(float, "answers"), b.op("Where", first, b.floats("nan", nil, float32(math.NaN())), probabilities[0]))
	b.output("p", tensorType(float, "questions"), probabilities[1])
	b.stateOutputs(r.state)
	return b.graph
}

func (b rektBuilder) answerInputs() (a answers) {
	names := tensorType(texts, "answers")
	numbers := tensorType(int64s, "answers")
	a.skill = b.optionalInput("skill", names, b.texts())
	count := b.op("Shape", a.skill)
	zeros := b.op("Expand", 0, count)
	column := func(name value, typeProto message, fallback value) value {
		return b.inputAsLongAs("skill", a.skill, name, typeProto, fallback)
	}
	a.item = column("item", names, b.op("Expand", b.texts(""), count))
	correct := column("correct", numbers, b.ints([]int{0}))
	time := column("time_us", numbers, b.op("Expand", anyTime, count))
	elapsed := column("elapsed_ms", numbers, zeros)
	page := column("together", numbers, zeros)

	a.right = b.cast(b.op("Greater", correct, 0), int64s)
	a.answered = b.milliseconds(time)
	a.asked = a.answered
	if b.shape.Clocks == rekt.TwoClocks {
		a.asked = b.op("Where", b.op("Equal", a.answered, 0), 0, b.op("Sub", a.answered, b.atLeastZero(elapsed)))
	}
	a.joins = b.givenTogether(page, b.op("Where", b.op("OptionalHasElement", value("time_us")), time, zeros))
	return a
}

// givenTogether returns whether each answer was submitted together with the previous one. As in dataplane.Moment, two
// answers are together if they have the same page number (the input "together"). If either has no page number, their
// times are compared instead.
func (b rektBuilder) givenTogether(page, time value) value {
	previous := func(v value) value { return b.op("Slice", b.op("Concat", []int{0}, v, axis(0)), []int{0}, []int{-1}) }
	pageBefore := previous(page)
	named := b.op("And", b.op("Greater", page, 0), b.op("Greater", pageBefore, 0))
	own := b.op("Where", named, page, time)
	return b.op("And", b.op("Greater", own, 0), b.op("Equal", own, b.op("Where", named, pageBefore, previous(time))))
}

// questionInputs adds the inputs for the questions to predict, which share a single time. planned is true if that time
// is a planned future date.
func (b rektBuilder) questionInputs() (q questions, planned value) {
	names := tensorType(texts, "questions")
	q.skill = b.optionalInput("ask_skill", names, b.texts(b.model.Skills...))
	q.item = b.inputAsLongAs("ask_skill", q.skill, "ask_item", names, b.op("Expand", b.texts(""), b.op("Shape", q.skill)))
	q.asked = b.milliseconds(b.optionalInput("ask_time_us", tensorType(int64s), b.ints(nil, 0)))
	return q, b.optionalInput("planned", tensorType(bools), b.cast(b.ints(nil, 0), bools))
}

// noItems returns a list of empty names that is as long as items.
func (b rektBuilder) noItems(items value) value {
	return b.op("Expand", b.texts(""), b.op("Shape", items))
}

// milliseconds converts microseconds to milliseconds. Negative times, such as the NaT of pandas, become 0 (unknown).
func (b rektBuilder) milliseconds(time value) value { return b.op("Div", b.atLeastZero(time), 1000) }

func (b rektBuilder) atLeastZero(v value) value { return b.op("Where", b.op("Greater", v, 0), v, 0) }

// matrix adds the named weight tensor as a constant with H columns.
func (b rektBuilder) matrix(name string) value { return b.rowsOf(name, b.tensors[name]) }

// rowsOf adds data as a constant matrix with H columns.
func (b rektBuilder) rowsOf(name string, data []float32) value {
	return b.floats(name, []int{len(data) / b.shape.Hidden, b.shape.Hidden}, data...)
}

// embed returns the sum of each question's skill embedding (Es) and item embedding (Ei), with shape [N, H]. An unknown
// skill gets the mean row of Es, and an unknown item gets row 0 of Ei.
func (b rektBuilder) embed(q questions) value {
	es := b.tensors["Es"]
	h := b.shape.Hidden
	mean := make([]float32, h)
	for u := range mean {
		sum := 0.0
		for s := range b.shape.Skills {
			sum += float64(es[s*h+u])
		}
		mean[u] = float32(sum / float64(b.shape.Skills))
	}
	return b.op("Add",
		b.op("Gather", b.rowsOf("Es", slices.Concat(mean, es)), b.lookUp(q.skill, b.model.Skills)),
		b.op("Gather", b.matrix("Ei"), b.lookUp(q.item, b.model.Items)))
}

// namesByStream returns three names per question, one for each stream: an empty name, the skill and the item. The list
// is flat, with shape [3N], because onnxruntime's Gather copies only the first string of a row.
func (b rektBuilder) namesByStream(q questions) value {
	return b.op("Reshape", b.columns(b.op("Expand", b.texts(""), b.op("Shape", q.skill)), q.skill, q.item), []int{-1})
}

func writeReKT(file *message, own map[string]any, p *kernels.Params, m checkpoint.Model, window int) error {
	if window < 2 {
		return fmt.Errorf("onnx: window is %d answers; it must be at least 2", window)
	}
	memory := rekt.Windows(window) * window
	own["items"] = append([]string{}, m.Items...)
	own["memory"] = memory
	file.addBytes(7, rektGraph(p, m, memory))
	file.addBytes(8, operatorSet(mlDomain, mlOpset))
	return nil
}
