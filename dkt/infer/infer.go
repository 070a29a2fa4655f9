// Package infer runs inference with a trained model, either on whole sequences or incrementally
// from a student's saved state. As in training, windows start at multiples of the window length, so
// a prediction depends only on the answers in one window, unless the model is a result of
// Model.CarryingState. Both modes produce bit-identical results, regardless of what else is computed
// concurrently.
package infer

import (
	"errors"
	"fmt"
	"math"

	"cohort/dkt/input"
	"cohort/kernels"
	"cohort/kernels/cpu"
)

// Unknown is the code of an answer to a skill that the model does not know.
const Unknown int32 = -1

// Model is a model prepared for predictions. It is read-only and safe for concurrent use.
type Model struct {
	p      *cpu.Predictor
	skills int
	window int
	kept   int            // maximum number of answers that a State stores
	levels int            // number of item levels; 1 if the model does not use them
	inputs *input.Mapping // nil if the only inputs are skill and correctness
	asks   []int32        // question id of each skill (see the method ask), for predictions without a known item
}

// New returns a model for the weights p, which the caller must not modify afterwards. window is the training window
// length in answers. An empty path means the fastest. Use NewWithInputs for a model with inputs besides skill and
// correctness.
func New(p *kernels.Params, window int, path cpu.Path) (*Model, error) {
	if p.Shape.Kinds+p.Shape.Levels > 0 {
		return nil, errors.New("the model takes additional inputs (difficulty or elapsed time), but no encoding was given for these inputs")
	}
	return NewWithInputs(p, window, path, nil)
}

// NewWithInputs is like New for a model whose additional inputs are encoded by m. A nil m means that there are none.
func NewWithInputs(p *kernels.Params, window int, path cpu.Path, m *input.Mapping) (*Model, error) {
	if window < 2 {
		return nil, fmt.Errorf("window is %d answers; it must be at least 2", window)
	}
	predictor, err := cpu.NewPredictor(p, path)
	if err != nil {
		return nil, err
	}
	made := &Model{
		p: predictor, skills: p.Shape.Skills, window: window, kept: window, levels: max(p.Shape.Levels, 1), inputs: m,
		asks: make([]int32, p.Shape.Skills),
	}
	for skill := range made.asks {
		made.asks[skill] = made.ask(made.CodeOf(skill, false, "", 0))
	}
	return made, nil
}

// carriedAnswers is the number of answers that a State stores if its window never ends. A request that reaches further back
// replays the whole history. The student API returns the predictions of this many answers with a student's progress.
const carriedAnswers = 1000

// CarryingState returns a model with the same weights that never resets a student's state. Its only window is the whole history.
// Serve a model in this way if its metadata sets checkpoint.Model.CarriesStates.
func (m *Model) CarryingState() *Model {
	carrying := *m
	carrying.window = math.MaxInt32
	carrying.kept = carriedAnswers
	return &carrying
}

// Skills returns the number of skills.
func (m *Model) Skills() int { return m.skills }

// Window returns the largest number of answers that a prediction depends on.
func (m *Model) Window() int { return m.window }

// Path returns the kernel path in use.
func (m *Model) Path() cpu.Path { return m.p.Path() }

// NewLane returns a lane, the working memory for executing this model's runs. A lane is not safe for concurrent use.
func (m *Model) NewLane() *cpu.Lane { return cpu.NewLane(m.p) }

// Code returns the code of an answer to skill k: 2k if it is wrong and 2k + 1 if it is correct.
func Code(skill int, right bool) int32 {
	if right {
		return int32(2*skill + 1)
	}
	return int32(2 * skill)
}

// CodeOf returns the code of an answer, including the model's additional inputs. item may be empty, and elapsed is the
// response time in milliseconds, or 0 if unknown. For a model without additional inputs, it equals Code.
func (m *Model) CodeOf(skill int, right bool, item string, elapsed int32) int32 {
	code := Code(skill, right)
	if m.inputs == nil {
		return code
	}
	level := int32(0)
	pace := int32(m.inputs.Pace(elapsed))
	if m.levels > 1 {
		level = int32(m.inputs.Level(int32(skill), item))
	}
	return code + 2*int32(m.skills)*(level+int32(m.levels)*pace)
}

// interaction converts an answer's code to the kernels' interaction id (an element of Sequence.In).
func (m *Model) interaction(code int32) int32 {
	value := code / int32(2*m.skills)
	plain := code % int32(2*m.skills)
	return plain/2 + int32(m.skills)*(plain%2+2*value)
}

// ask converts an answer's code to the kernels' question id (an element of Sequence.Ask).
func (m *Model) ask(code int32) int32 {
	value := code / int32(2*m.skills)
	plain := code % int32(2*m.skills)
	return plain/2 + int32(m.skills)*(value%int32(m.levels))
}

// OfSkills converts a run's logits to P(correct) of each skill, for an unknown item.
func (m *Model) OfSkills(logits []float32) []float32 {
	p := make([]float32, m.skills)
	for skill, ask := range m.asks {
		p[skill] = kernels.Sigmoid(logits[ask])
	}
	return p
}

// windowStart returns the start of the window that the prediction at a position depends on.
func (m *Model) windowStart(position uint64) uint64 {
	if position == 0 {
		return 0
	}
	w := uint64(m.window)
	return (position - 1) / w * w
}

// Whole returns a run that predicts all skills after the given answers. Each answer is a result of Code or CodeOf, or
// is Unknown. The run's Logits are valid once a lane (see NewLane) has executed it.
func (m *Model) Whole(codes []int32) *cpu.Run {
	window := codes[m.windowStart(uint64(len(codes))):]
	r := &cpu.Run{In: make([]int32, 0, len(window)), Logits: make([]float32, m.p.Shape().Asks())}
	for _, code := range window {
		if code != Unknown {
			r.In = append(r.In, m.interaction(code))
		}
	}
	return r
}

// Probabilities replaces logits by P(correct), in place, and returns them.
func Probabilities(logits []float32) []float32 {
	for k, z := range logits {
		logits[k] = kernels.Sigmoid(z)
	}
	return logits
}
