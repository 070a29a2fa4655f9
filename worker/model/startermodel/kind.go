// Package startermodel implements the model kind starter, which needs no data and accepts any skill. Package rating has
// its arithmetic.
package startermodel

import (
	"errors"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/student/mastery"
	"cohort/coordinator/student/rating"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/worker/model"
)

var _ = kernels.Define(jobfile.Starter, architecture{})

// architecture has one tensor, with the rating.Settings.
type architecture struct{}

func (architecture) Check(s kernels.Shape) error {
	if s != (kernels.Shape{Architecture: jobfile.Starter}) {
		return errors.New("a starter model's shape must not have skills, items or hidden units")
	}
	return nil
}

func (architecture) Tensors(kernels.Shape) []kernels.Tensor {
	return []kernels.Tensor{{Name: "settings", Size: []int{len(new(rating.Settings).Fields())}}}
}

func (architecture) Init(p *kernels.Params, _ uint32) {
	settings := rating.DefaultSettings()
	for k, field := range settings.Fields() {
		p.Data[k] = *field
	}
}

// Weights returns the weights file of a new starter version. It holds only settings, and lists no skills.
func Weights() (*checkpoint.File, error) {
	p := kernels.NewParams(Kind{}.Shape(jobfile.ModelSpec{}, model.Data{}))
	architecture{}.Init(p, 0)
	return checkpoint.Weights(p, []string{}, nil) //nolint:wrapcheck // the error already names the operation
}

// Kind implements model.Kind.
type Kind struct{}

// Describe implements model.Kind.
func (Kind) Describe() model.Description {
	return model.Description{ModelKind: jobfile.ModelSpec{Kind: jobfile.Starter}.Describe(), Simultaneous: true}
}

// Shape implements model.Kind.
func (Kind) Shape(jobfile.ModelSpec, model.Data) kernels.Shape {
	return kernels.Shape{Architecture: jobfile.Starter}
}

// OpenEngine implements model.Kind. It always fails.
func (Kind) OpenEngine(model.EngineOptions) (model.Engine, error) {
	return nil, &model.InputError{Text: "the starter model is not trained: it learns from live answers"}
}

// OpenNetwork implements model.Kind.
func (Kind) OpenNetwork(m model.Stored) (model.Network, error) {
	var settings rating.Settings
	for k, field := range settings.Fields() {
		*field = m.Data[k]
	}
	return &network{settings: settings, rule: mastery.NewRule(nil, nil), ignoresEasiness: !m.ConfirmsProgress}, nil
}

// NewNetwork returns the network of a new starter version with the given settings. It needs no closing.
func NewNetwork(settings rating.Settings) model.Network {
	return &network{settings: settings, rule: mastery.NewRule(nil, nil)}
}
