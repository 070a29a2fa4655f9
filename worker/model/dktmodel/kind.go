// Package dktmodel implements the model kind dkt (Deep Knowledge Tracing): one recurrent network over all answers of a
// student.
package dktmodel

import (
	"cmp"
	"fmt"
	"io"

	"cohort/coordinator/jobfile"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/graph"
	"cohort/dkt/input"
	"cohort/dkt/onnx"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
	"cohort/worker/model"
)

// Kind implements model.Kind and model.Exporter.
type Kind struct{}

// Describe implements model.Kind.
func (Kind) Describe() model.Description {
	return model.Description{ModelKind: jobfile.ModelSpec{Kind: jobfile.DKT}.Describe(), ReplacesRows: true, ThreadBytes: threadBytes}
}

func threadBytes(s kernels.Shape, m jobfile.ModelSpec, answers int) int64 {
	if m.Engine == model.EngineGraph {
		return graph.ThreadBytes(s, answers)
	}
	return cpu.ThreadBytes(s, answers)
}

// Shape implements model.Kind.
func (Kind) Shape(m jobfile.ModelSpec, d model.Data) kernels.Shape {
	s := kernels.Shape{Embed: int(m.Embed), Hidden: m.Hidden, Layers: m.Layers}
	if m.Embed == jobfile.Direct {
		s.Embed = 0
	}
	return input.Vocabulary(d.Skills, d.Inputs).Shape(s)
}

// OpenEngine implements model.Kind.
func (Kind) OpenEngine(o model.EngineOptions) (model.Engine, error) {
	if o.Model.Engine == model.EngineGraph {
		cell, err := graph.ParseCell(o.Model.Cell)
		if err != nil {
			return nil, &model.InputError{Text: "model." + err.Error()}
		}
		e, err := graph.New(o.Shape, cell, o.Threads)
		if err != nil {
			return nil, &model.InputError{Text: "model.engine: " + err.Error()}
		}
		return engine{dkt.NetworkOf(e, o.Shape), e, e.Path()}, nil
	}
	onGPU := func(d cuda.Device) (model.Engine, error) {
		e, err := cuda.New(o.Shape, d, cmp.Or(cuda.Precision(o.Train.Precision), cuda.FP32))
		return engine{dkt.NetworkOf(e, o.Shape), e, model.PathGPU}, err
	}
	if e, err := o.OnGPU(onGPU); e != nil || err != nil {
		return e, err
	}
	e, err := cpu.New(o.Shape, cpu.Options{Threads: o.Threads, Path: o.Path, BF16: o.Train.BF16OnCPU()})
	if err != nil {
		return nil, fmt.Errorf("kernels: %w", err)
	}
	return engine{dkt.NetworkOf(e, o.Shape), e, e.Path()}, nil
}

// WriteONNX implements model.Exporter.
func (Kind) WriteONNX(w io.Writer, p *kernels.Params, m checkpoint.Model, window int, meta map[string]string) error {
	return onnx.WriteModel(w, p, m, window, meta)
}

// engine adapts a DKT backend to model.Engine.
type engine struct {
	dkt.Network
	backend interface{ Close() error }
	path    cpu.Path
}

// Path implements model.Engine.
func (e engine) Path() cpu.Path { return e.path }

// SetThreads implements model.Resizable. It does nothing on a GPU.
func (e engine) SetThreads(threads int) {
	if backend, ok := e.backend.(model.Resizable); ok {
		backend.SetThreads(threads)
	}
}

// FreeIdleThreads implements model.Resizable.
func (e engine) FreeIdleThreads() {
	if backend, ok := e.backend.(model.Resizable); ok {
		backend.FreeIdleThreads()
	}
}

// Close implements model.Engine.
func (e engine) Close() error { return e.backend.Close() } //nolint:wrapcheck // the backend's error names the backend
