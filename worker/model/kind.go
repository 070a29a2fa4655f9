// Package model defines the interfaces that each kind of model must implement. Training, evaluation, serving and export
// work through these interfaces. Each kind is a subpackage, and is registered in package kinds.
package model

import (
	"io"

	"cohort/coordinator/jobfile"
	"cohort/dataplane"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/vector"
)

// Kind is a kind of model. It may also implement Replayer and Exporter.
type Kind interface {
	// Describe returns what the kind can do. The result is constant.
	Describe() Description
	// Shape returns the shape of the model that a job trains on some data.
	Shape(m jobfile.ModelSpec, d Data) kernels.Shape
	// OpenEngine returns an engine that trains and tests a model. The caller closes it.
	OpenEngine(o EngineOptions) (Engine, error)
	// OpenNetwork returns a network that serves a model. The caller closes it.
	OpenNetwork(m Stored) (Network, error)
}

// Description says what a kind of model can do.
type Description struct {
	jobfile.ModelKind
	// Architecture describes the layout of the weights. It is nil for the built-in kinds, which are already
	// registered with packages jobfile and kernels.
	Architecture kernels.Architecture

	Times        bool // the model reads the pauses between answers
	Simultaneous bool // the model predicts every answer of a group submitted together, not only the first
	// CorrectsStudents means that new models of the kind are served with checkpoint.Model.CorrectsStudents.
	CorrectsStudents bool
	// ReplacesRows means that the kind has an input row for each skill and outcome, and an output row for each skill. New models are
	// served with checkpoint.Model.InputAnswers, OutputAnswers and CarriesStates.
	ReplacesRows bool
	// Windows returns the number of consecutive windows, of the given length, across which the model keeps its state in
	// validation and testing, and in serving without checkpoint.Model.CarriesStates. A nil function means one window.
	Windows func(window int) int
	// ThreadBytes estimates the scratch memory of a Reader, or of a thread of an Engine, for sequences of at most the given
	// number of answers. A nil function means a negligible amount.
	ThreadBytes func(s kernels.Shape, m jobfile.ModelSpec, answers int) int64
	// GPUModule names the kernels that a GPU loads for the kind when it is opened; see cuda.Options.Module.
	GPUModule string
}

// Data describes the training data of a model.
type Data struct {
	Skills, Items int
	Clocks        int               // which times the data has: kernels.NoClock, OneClock or TwoClocks
	Inputs        *dataplane.Inputs // the model's additional inputs, or nil
}

// Replayer is a Kind that can read a history one answer at a time, including answers on skills that it was not trained
// on. A trained kind that sets Description.Mastery must implement Replayer.
type Replayer interface {
	// Readers returns a function that creates readers for the weights p. Their results equal those of a Network.
	Readers(p *kernels.Params, path vector.Path) (func() Reader, error)
}

// Reader follows one student's answers. It is not safe for concurrent use.
type Reader interface {
	// Reset forgets all answers. It must be called first.
	Reset()
	Add(r Row)
	// Ask returns the logit of a correct answer to q. It ignores q.Right.
	Ask(q Row) float32
}

// CorrectingReader is the Reader of a kind whose models may set checkpoint.Model.CorrectsStudents.
type CorrectingReader interface {
	Reader
	// Predict is like Ask, and also returns the logit without the student's correction.
	Predict(q Row) (logit, uncorrected float32)
	// Observe adds the error of a prediction to the student's correction. p is P(correct) without that correction.
	Observe(p float32, right bool)
}

// BatchReader is a Reader that can also predict many short histories at once, which is faster.
type BatchReader interface {
	Reader
	// PredictHistories sets the logits of each history to those of a reader that is reset before the history's first answer,
	// and is never trimmed or reset afterwards. If correctsStudents is true, that reader observes every prediction.
	PredictHistories(histories []kernels.History, correctsStudents bool)
}

// Row is an answer or a question, with its skill and item given as the model's numbers.
type Row struct {
	Skill           int64 // negative for a skill that the model does not know
	Item            int64 // 0 if there is no item; negative for an item that the model does not know
	Asked, Answered int64 // Unix milliseconds; 0: unknown
	Right           bool
	Planned         bool // true for a forecast, in which Asked is a hypothetical future date
}

// Exporter is a Kind that has an ONNX graph.
type Exporter interface {
	// WriteONNX writes the model as an ONNX file. See onnx.WriteModel for the arguments.
	WriteONNX(w io.Writer, p *kernels.Params, m checkpoint.Model, window int, meta map[string]string) error
}
