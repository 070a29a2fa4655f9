// Package rektmodel implements the model kind rekt (repetition-aware knowledge tracing), which has separate LSTMs for
// the student, the skill and the item.
package rektmodel

import (
	"fmt"
	"io"

	"cohort/coordinator/jobfile"
	"cohort/dkt/checkpoint"
	"cohort/dkt/onnx"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
	"cohort/kernels/cuda/rektcuda"
	"cohort/kernels/rekt"
	"cohort/kernels/vector"
	"cohort/worker/model"
)

// Kind implements model.Kind, model.Replayer and model.Exporter.
type Kind struct{}

// Describe implements model.Kind.
func (Kind) Describe() model.Description {
	return model.Description{
		ModelKind: jobfile.ModelSpec{Kind: jobfile.ReKT}.Describe(),
		Times:     true, Simultaneous: true, CorrectsStudents: true, Windows: rekt.Windows,
		ThreadBytes: func(s kernels.Shape, _ jobfile.ModelSpec, answers int) int64 { return rekt.ThreadBytes(s, answers) },
		GPUModule:   rektcuda.Module,
	}
}

// Shape implements model.Kind.
func (Kind) Shape(m jobfile.ModelSpec, d model.Data) kernels.Shape {
	s := rekt.NewShape(d.Skills, d.Items, m.Hidden)
	s.Clocks = d.Clocks
	s.Floor = d.Clocks != kernels.NoClock && m.Forgetting == jobfile.ForgettingBounded
	return s
}

// OpenEngine implements model.Kind.
func (Kind) OpenEngine(o model.EngineOptions) (model.Engine, error) {
	onGPU := func(d cuda.Device) (model.Engine, error) {
		e, err := rektcuda.New(o.Shape, d)
		return gpuEngine{e}, err
	}
	if e, err := o.OnGPU(onGPU); e != nil || err != nil {
		return e, err
	}
	e, err := rekt.New(o.Shape, rekt.Options{Threads: o.Threads, Path: o.Path})
	if err != nil {
		return nil, fmt.Errorf("kernels: %w", err)
	}
	return e, nil
}

type gpuEngine struct{ *rektcuda.Engine }

// Path implements model.Engine.
func (gpuEngine) Path() cpu.Path { return model.PathGPU }

// WriteONNX implements model.Exporter.
func (Kind) WriteONNX(w io.Writer, p *kernels.Params, m checkpoint.Model, window int, meta map[string]string) error {
	return onnx.WriteModel(w, p, m, window, meta)
}

// Readers implements model.Replayer.
func (Kind) Readers(p *kernels.Params, path vector.Path) (func() model.Reader, error) {
	predictor, err := rekt.NewPredictor(p, path)
	newReader := func() model.Reader {
		lane := rekt.NewLane(predictor)
		lane.CacheInputs()
		return &reader{lane: lane}
	}
	return newReader, err
}

// reader implements model.CorrectingReader and model.BatchReader, and has the methods that checkpoint.Model.CarriesStates and DefaultForgetting need.
type reader struct {
	lane   *rekt.Lane
	memory *rekt.Memory
}

func (r *reader) Reset() {
	if r.memory == nil {
		r.memory = &rekt.Memory{}
		r.memory.KeepItems()
	}
	r.memory.Clear()
}

func (r *reader) Add(a model.Row) { r.lane.Add(r.memory, rekt.Answer(a)) }

func (r *reader) Ask(q model.Row) float32 { return r.lane.Ask(r.memory, rekt.Answer(q)) }

func (r *reader) Predict(q model.Row) (logit, uncorrected float32) {
	return r.lane.Predict(r.memory, rekt.Answer(q))
}

func (r *reader) Observe(p float32, right bool) { r.memory.Observe(p, right) }

func (r *reader) PredictHistories(histories []kernels.History, correctsStudents bool) {
	r.lane.PredictHistories(histories, correctsStudents)
}

func (r *reader) Trim(capacity int) { r.lane.Trim(r.memory, capacity) }

func (r *reader) SetDefaultForgetting(d kernels.DefaultForgetting) { r.lane.SetDefaultForgetting(d) }
