package serve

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
)

// dktNetwork is the LSTM of DKT.
type dktNetwork struct {
	*batcher[cpu.Run]
	m     *infer.Model
	items *value.Vocabulary // finds an item that the model takes the difficulty of
	names []string          // of these items
}

var _ = registerNetwork("", openDKT)

// openDKT returns the network of a DKT model.
func openDKT(c Config, from stored, observe func(int)) (network, error) {
	var mapping *input.Mapping
	if from.info.Inputs != nil {
		mapping = input.NewMapping(from.info.Inputs, from.items)
	}
	if from.Shape != input.Vocabulary(len(from.info.Skills), from.info.Inputs).Shape(from.Shape) {
		return nil, fmt.Errorf("the model's weights have shape %+v, which does not match its skills and inputs", from.Shape)
	}
	m, err := infer.NewWithInputs(from.Params, from.window, from.path, mapping)
	if err != nil {
		return nil, err //nolint:wrapcheck // the caller names the model
	}
	n := &dktNetwork{m: m, names: slices.Sorted(maps.Keys(from.items))}
	n.items = value.NewVocabulary(n.names)
	lanes := make([]lane[cpu.Run], max(c.Threads, 1))
	for k := range lanes {
		lanes[k] = dktLane{m.NewLane()}
	}
	n.batcher = newBatcher(lanes, c.Queue, observe)
	return n, nil
}

// dktLane is a lane whose runs know their errors.
type dktLane struct{ *cpu.Lane }

func (l dktLane) serve(next func() *cpu.Run, ended func(*cpu.Run, error)) error {
	return l.Serve(next, func(r *cpu.Run) { ended(r, r.Err) })
}

func (n *dktNetwork) path() vector.Path { return n.m.Path() }

// codes returns answers as the model reads them, and how many of their skills it does not know.
func (n *dktNetwork) codes(answers []answer) (codes []int32, unknown int) {
	codes = make([]int32, len(answers))
	for k, a := range answers {
		if a.skill < 0 {
			codes[k] = infer.Unknown
			unknown++
			continue
		}
		item := a.item
		if at, ok := findName(n.items, item); ok {
			item = n.names[at]
		}
		codes[k] = n.m.CodeOf(int(a.skill), a.right, item, a.elapsed)
	}
	return codes, unknown
}

func (n *dktNetwork) afterEach(ctx context.Context, sequences [][]answer, _ int64, large bool) ([][]float32, error) {
	runs := make([]*cpu.Run, len(sequences))
	for k, s := range sequences {
		codes, _ := n.codes(s)
		runs[k] = n.m.Whole(codes)
	}
	if err := n.run(ctx, large, runs...); err != nil {
		return nil, err
	}
	p := make([][]float32, len(runs))
	for k, r := range runs {
		p[k] = n.m.OfSkills(r.Logits)
	}
	return p, nil
}

// dktState is a student's state of infer.Model.
type dktState struct{ *infer.State }

func (s dktState) bytes() int { return s.Bytes() }

func (s dktState) end() uint64 { return s.Position }

func (n *dktNetwork) step(ctx context.Context, had state, from uint64, answers []answer, q questions) (o outcome, err error) {
	codes, unknown := n.codes(answers)
	asked, _ := n.codes(q.all)
	var cached *infer.State
	if s, ok := had.(dktState); ok {
		cached = s.State
	}
	s, need, ok := n.m.Advance(cached, from, codes)
	if !ok {
		return outcome{from: "need", need: need}, nil
	}
	s.LeaveOut(func(k int) bool { return answers[k].simultaneous })
	s.Select(q.allSkills, asked)
	if len(s.Runs) == 1 && len(s.Runs[0].In) <= shortRun {
		err = n.runShort(ctx, s.Runs[0])
	} else {
		err = n.run(ctx, false, s.Runs...)
	}
	if err != nil {
		return o, err
	}
	after, p, before, err := s.Result()
	if err != nil {
		return o, err //nolint:wrapcheck // that of a run
	}
	if q.recall > 0 {
		if before, ok = after.Predicted(from - q.recall); !ok {
			window := uint64(n.m.Window())
			return outcome{from: "need", need: (from - q.recall) / window * window}, nil
		}
	}
	return outcome{from: s.From(), state: dktState{after}, p: p, asked: s.Ask(asked), before: before, unknown: unknown}, nil
}
