package train

import (
	"cohort/dataplane"
	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/model"
)

// replay feeds one history to a model.Reader, as a serving replica would.
type replay struct {
	replayer
	answer         func(row int) model.Row
	itemCorrection func(row int) float32 // the correction from training

	// predict, if not nil, is called for each row that is not kernels.Unasked in labels. The reader has then seen neither
	// the row nor any answer that was submitted with it. logit includes all corrections.
	predict func(row int, logit float32)
	labels  []uint8

	moments []int32 // see sequence.MomentsOf
	// expected holds P(correct), without the student's correction, of the latest submission's rows. It is empty if their
	// errors do not count.
	expected []float32
}

// replayer is a reader that is used for one history after another.
type replayer struct {
	reader    model.Reader
	corrector model.CorrectingReader // the same reader; nil unless the model corrects students
	carrier   lastingReader          // the same reader; nil unless the model carries its states
	batcher   model.BatchReader      // the same reader; nil unless it can predict in batches
	capacity  int                    // maximum number of answers in a replica's memory
}

// lastingReader is the model.Reader of a kind whose models may set checkpoint.Model.CarriesStates and DefaultForgetting.
// Its methods are those of rekt.Lane.
type lastingReader interface {
	Trim(capacity int)
	SetDefaultForgetting(d kernels.DefaultForgetting)
}

// newReplayer returns a replayer that follows the serving rules of m.
func newReplayer(reader model.Reader, m checkpoint.Model, capacity int) replayer {
	r := replayer{reader: reader, capacity: capacity}
	r.batcher, _ = reader.(model.BatchReader)
	if m.CorrectsStudents {
		r.corrector, _ = reader.(model.CorrectingReader)
	}
	lasting, ok := reader.(lastingReader)
	if !ok {
		return r
	}
	if m.CarriesStates {
		r.carrier = lasting
	}
	if m.DefaultForgetting != nil {
		lasting.SetDefaultForgetting(*m.DefaultForgetting)
	}
	return r
}

// lastReset returns the first row that can affect the prediction of a row.
func (r replayer) lastReset(row int) int {
	if r.carrier != nil {
		return 0
	}
	return row - row%r.capacity
}

// begin returns a replay of h. The caller sets its functions.
func (r replayer) begin(h *dataplane.History) *replay {
	return &replay{replayer: r, moments: sequence.MomentsOf(*h)}
}

// add adds a row to the reader. The rows must be consecutive, and the first must be a result of lastReset.
//
// add trims or resets the reader where a replica would. If there is no reset and the row begins a
// submission, add first predicts all rows of that submission. If the model corrects students, the corrector then
// observes the row's outcome.
func (r *replay) add(row int) {
	first := int(r.moments[row]) // the first row that was submitted together with this row
	if r.carrier != nil && row > 0 {
		r.carrier.Trim(r.capacity)
	}
	switch {
	case row == r.lastReset(row):
		r.reader.Reset()
		r.expected = r.expected[:0]
	case row == first:
		r.predictSubmission(row)
	}
	a := r.answer(row)
	r.reader.Add(a)
	if len(r.expected) > 0 {
		r.corrector.Observe(r.expected[row-first], a.Right)
	}
}

// predictSubmission predicts the rows that were submitted together with the row first, including that row. It passes
// the logits of labelled rows to r.predict. If the model corrects students, it predicts the other rows too, because the
// corrector needs r.expected for each row.
func (r *replay) predictSubmission(first int) {
	r.expected = r.expected[:0]
	for row := first; row < len(r.moments) && int(r.moments[row]) == first; row++ {
		wanted := r.predict != nil && r.labels[row] != kernels.Unasked
		if !wanted && r.corrector == nil {
			continue
		}
		logit := r.ask(row)
		if wanted {
			r.predict(row, logit)
		}
	}
}

// ask returns a row's logit with all corrections, and extends r.expected if the model corrects students.
func (r *replay) ask(row int) float32 {
	byItem := r.itemCorrection(row)
	if r.corrector == nil {
		return r.reader.Ask(r.answer(row)) + byItem
	}
	logit, uncorrected := r.corrector.Predict(r.answer(row))
	r.expected = append(r.expected, kernels.Sigmoid(uncorrected+byItem))
	return logit + byItem
}
