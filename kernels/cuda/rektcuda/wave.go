package rektcuda

import (
	"slices"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/rekt"
)

// maxAnswers is the maximum number of answers in a wave, unless a single sequence has more. It is enough to saturate
// any GPU, and keeps validation from using all of the GPU's memory.
const maxAnswers = 1 << 18

// wave holds the sequences that are on the device together. See src/wave.cuh.
type wave struct {
	lists
	written, state cuda.Buffer // the uploaded lists, and the state that kernels compute
}

// lists is the part of a wave that the host uploads.
type lists struct {
	sequences []sequence
	answers   []answer
	times     []times
}

// fill builds the lists from a prefix of seqs, and returns the length of that prefix. It takes at least one sequence,
// and takes more while the total number of answers is at most room. In training, the argument rows maps skills and
// items to rows of the gradient sums. In an evaluation it is nil.
func (w *lists) fill(s kernels.Shape, seqs []kernels.Sequence, rows *rekt.StepRows, room int) int {
	w.sequences = w.sequences[:0]
	w.answers = w.answers[:0]
	w.times = w.times[:0]
	for k := range seqs {
		if k > 0 && len(w.answers)+len(seqs[k].Items) > room {
			break
		}
		w.addSequence(s, &seqs[k], rows)
	}
	return len(w.sequences)
}

// writeWave uploads the wave's lists and sets the fields of args that depend on the wave.
func (e *Engine) writeWave(args *waveArgs) {
	w := &e.wave
	n := len(w.answers)
	args.n = int32(n)
	args.sequenceCount = int32(len(w.sequences))

	args.times = e.Reserve(&w.written, n, listBytes)
	args.answers = args.times + cuda.Pointer(n*timesBytes)
	args.sequences = args.answers + cuda.Pointer(n*answerBytes)
	cuda.Write(e.Queue, args.times, w.times)
	cuda.Write(e.Queue, args.answers, w.answers)
	cuda.Write(e.Queue, args.sequences, w.sequences)

	at := e.Reserve(&w.state, n, e.stateBytes())
	for _, part := range stateParts(args) {
		*part.pointer = at
		at += cuda.Pointer(4 * n * part.words)
	}
}

// addSequence adds a sequence and its answers to the lists.
func (w *lists) addSequence(s kernels.Shape, q *kernels.Sequence, rows *rekt.StepRows) {
	skills := int32(s.Skills)
	first := len(w.answers)
	w.answers = slices.Grow(w.answers, len(q.Items))[:first+len(q.Items)]
	for t, item := range q.Items {
		a := &w.answers[first+t]
		*a = answer{sequence: int32(len(w.sequences)), item: item, known: int32(first + t)}
		if t < len(q.In) && q.In[t] >= skills {
			a.right = 1
		}
		if t == 0 {
			a.skill = q.In[0] % skills
			a.label = kernels.Unasked
		} else {
			a.skill = q.Ask[t-1]
		}
		if t > 0 && q.Known != nil {
			a.known = int32(first) + q.Known[t-1]
		}
		if rows == nil {
			continue
		}
		if t > 0 {
			a.label = int16(q.Right[t-1])
		} else if q.First {
			a.label = a.right
		}
		a.skillSum = int32(rows.Skills().Find(a.skill))
		if int(item) <= s.Items {
			a.itemSum = int32(rows.Items().Find(item))
		}
	}
	for t := 0; t < len(q.Items) && s.Clocks != rekt.NoClock; t++ {
		w.times = append(w.times, times{q.Asked[t], q.Answered[t]})
	}
	w.sequences = append(w.sequences, sequence{int32(first), int32(len(w.answers)), q.ID})
}

// Sizes in bytes of the host's lists, per answer. listBytes allows for the worst case of one sequence per answer.
const (
	timesBytes  = int(unsafe.Sizeof(times{}))
	answerBytes = int(unsafe.Sizeof(answer{}))
	listBytes   = timesBytes + answerBytes + int(unsafe.Sizeof(sequence{}))
)

// statePart is an array that kernels compute. words is its number of 4-byte words per answer.
type statePart struct {
	pointer *cuda.Pointer
	words   int
}

// stateParts returns the arrays of a wave. Arrays that are read four words at a time come first, so that they are
// aligned.
func stateParts(a *waveArgs) []statePart {
	h := int(a.hidden)
	return []statePart{
		{&a.links, streams * 4},
		{&a.inputs, streams * 2 * h},
		{&a.gates, streams * 4 * h},
		{&a.cBefore, streams * h},
		{&a.tc, streams * h},
		{&a.h, streams * h},
		{&a.dRead, streams * h},
		{&a.dh, streams * h},
		{&a.joined, 4 * h},
		{&a.embedded, h},
		{&a.outputs, h},
		{&a.floorOutputs, h},
		{&a.change, h},
		{&a.da, h},
		{&a.kept, h / 4},
		{&a.order, streams},
		{&a.logits, 1},
		{&a.retained, 1},
	}
}

// stateBytes returns the size of the state of one answer.
func (e *Engine) stateBytes() (bytes int) {
	for _, part := range stateParts(&waveArgs{hidden: int32(e.shape.Hidden)}) {
		bytes += 4 * part.words
	}
	return bytes
}

// answerCapacity returns how many answers fit in the device memory left after parameters, moments, gradient and sums.
func (e *Engine) answerCapacity() int {
	fixed := 16*e.model.Len() + 8*cap(e.data) + 4*(e.matrixEntries()+e.shape.Skills+e.shape.Items+1)
	return min(maxAnswers, (e.limits.Memory-fixed)/(listBytes+e.stateBytes()))
}
