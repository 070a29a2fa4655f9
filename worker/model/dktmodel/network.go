package dktmodel

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"cohort/dataplane/table/value"
	"cohort/dkt/infer"
	"cohort/dkt/input"
	"cohort/kernels/cpu"
	"cohort/kernels/vector"
	"cohort/worker/model"
	"cohort/worker/model/batch"
)

// network serves a DKT model with its LSTM.
type network struct {
	*batch.Batcher[cpu.Run]
	m     *infer.Model
	items *value.Vocabulary // the items whose difficulty the model knows
	names []string          // the names of those items
}

// OpenNetwork implements model.Kind.
func (Kind) OpenNetwork(from model.Stored) (model.Network, error) {
	var mapping *input.Mapping
	if from.Info.Inputs != nil {
		mapping = input.NewMapping(from.Info.Inputs, from.Items)
	}
	if from.Shape != input.Vocabulary(len(from.Info.Skills), from.Info.Inputs).Shape(from.Shape) {
		return nil, fmt.Errorf("the model's weights have shape %+v, which does not match its skills and inputs", from.Shape)
	}
	m, err := infer.NewWithInputs(from.Info.ServedWeights(from.Params), from.Window, from.Path, mapping)
	if err != nil {
		return nil, err //nolint:wrapcheck // the caller names the model
	}
	if from.Info.CarriesStates {
		m = m.CarryingState()
	}
	n := &network{m: m, names: slices.Sorted(maps.Keys(from.Items))}
	n.items = value.NewVocabulary(n.names)
	lanes := make([]batch.Lane[cpu.Run], from.Threads)
	for k := range lanes {
		lanes[k] = lane{m.NewLane()}
	}
	n.Batcher = batch.New(lanes, from.Queue, from.Observe)
	return n, nil
}

// lane adapts a cpu.Lane to batch.Lane by reporting each run's error.
type lane struct{ *cpu.Lane }

func (l lane) Serve(next func() *cpu.Run, ended func(*cpu.Run, error)) error {
	return l.Lane.Serve(next, func(r *cpu.Run) { ended(r, r.Err) })
}

func (n *network) Path() vector.Path { return n.m.Path() }

// codes encodes answers as model inputs, and counts the answers whose skill the model does not know.
func (n *network) codes(answers []model.Answer) (codes []int32, unknown int) {
	codes = make([]int32, len(answers))
	for k, a := range answers {
		if a.Skill < 0 {
			codes[k] = infer.Unknown
			unknown++
			continue
		}
		item := a.Item
		if at, ok := model.FindName(n.items, item); ok {
			item = n.names[at]
		}
		codes[k] = n.m.CodeOf(int(a.Skill), a.Right, item, a.Elapsed)
	}
	return codes, unknown
}

func (n *network) AfterEach(ctx context.Context, sequences [][]model.Answer, _ int64, large bool) ([][]float32, error) {
	runs := make([]*cpu.Run, len(sequences))
	for k, s := range sequences {
		codes, _ := n.codes(s)
		runs[k] = n.m.Whole(codes)
	}
	if err := n.Run(ctx, large, runs...); err != nil {
		return nil, err
	}
	p := make([][]float32, len(runs))
	for k, r := range runs {
		p[k] = n.m.OfSkills(r.Logits)
	}
	return p, nil
}

// state adapts a student's infer.State to model.State.
type state struct{ *infer.State }

func (s state) End() uint64 { return s.Position }

func (n *network) Step(ctx context.Context, had model.State, from uint64, answers []model.Answer, q model.Questions) (o model.Outcome, err error) {
	codes, unknown := n.codes(answers)
	asked, _ := n.codes(q.All)
	var cached *infer.State
	if s, ok := had.(state); ok {
		cached = s.State
	}
	s, need, ok := n.m.Advance(cached, from, codes)
	if !ok {
		return model.Outcome{From: "need", Need: need}, nil
	}
	s.LeaveOut(func(k int) bool { return answers[k].Simultaneous })
	s.Select(q.AllSkills, asked)
	if len(s.Runs) == 1 && len(s.Runs[0].In) <= batch.ShortRun {
		err = n.RunShort(ctx, s.Runs[0])
	} else {
		err = n.Run(ctx, false, s.Runs...)
	}
	if err != nil {
		return o, err
	}
	after, p, before, err := s.Result()
	if err != nil {
		return o, err //nolint:wrapcheck // a run's error is returned unchanged
	}
	if q.Recall > 0 {
		before, ok = after.Predicted(from - q.Recall)
		if !ok {
			window := uint64(n.m.Window())
			return model.Outcome{From: "need", Need: (from - q.Recall) / window * window}, nil
		}
	}
	o = model.Outcome{From: s.From(), State: state{after}, P: p, Asked: s.Ask(asked), Before: before, Unknown: unknown}
	if q.AlsoUncorrected {
		o.BeforeUncorrected = before // this model has no corrections
	}
	return o, nil
}
