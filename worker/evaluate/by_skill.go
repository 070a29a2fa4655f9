package evaluate

import (
	"slices"

	"cohort/dkt"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/team"
)

// itemHider is an engine that can predict from a question's skill alone, without its item.
type itemHider interface{ HideItems(hide bool) }

// jointPredictor is an itemHider that computes the logits with and without items in one pass.
type jointPredictor interface {
	LogitsAndBySkill(seqs []kernels.Sequence, z, bySkill [][]float32) error
}

// predictWithBySkill is like dkt.Predict, but also returns the logits when the model sees only each question's skill
// and not its item. These are the per-skill predictions that replicas serve. bySkill is nil if the model does not read
// items, or if the answers have no items.
func predictWithBySkill(e dkt.Predictor, p *kernels.Params, test *sequence.Set) (z, bySkill []float32, err error) {
	hider, ok := e.(itemHider)
	if !ok || !hasItems(test) {
		z, err = dkt.Predict(e, p, test)
		return z, nil, err
	}
	if joint, ok := e.(jointPredictor); ok {
		if err := e.Load(p); err != nil {
			return nil, nil, err
		}
		return predictJointly(joint, test)
	}
	if z, err = dkt.Predict(e, p, test); err != nil {
		return nil, nil, err
	}
	hider.HideItems(true)
	defer hider.HideItems(false)
	bySkill, err = dkt.Predict(e, p, test)
	return z, bySkill, err
}

// hasItems reports whether any answer of a set has an item.
func hasItems(set *sequence.Set) bool {
	for _, q := range set.All() {
		if slices.ContainsFunc(q.Items, func(n int32) bool { return n != 0 }) {
			return true
		}
	}
	return false
}

// predictJointly implements predictWithBySkill for an engine that has loaded the weights.
func predictJointly(e jointPredictor, test *sequence.Set) (z, bySkill []float32, err error) {
	z = make([]float32, 0, test.Answers())
	bySkill = make([]float32, 0, test.Answers())
	for chunk := range test.Chunks() {
		expanded := &sequence.Set{Seqs: chunk.Sequences()}
		steps, rows := newLogits(expanded)
		skillSteps, skillRows := newLogits(expanded)
		if err := e.LogitsAndBySkill(expanded.Seqs, rows, skillRows); err != nil {
			return nil, nil, err
		}
		z = append(z, sequence.Predicted(expanded, steps)...)
		bySkill = append(bySkill, sequence.Predicted(expanded, skillSteps)...)
	}
	return z, bySkill, nil
}

// newLogits allocates one logit for each step of a set. It returns two views of the same memory: a flat slice, and one
// row per sequence.
func newLogits(set *sequence.Set) (all []float32, rows [][]float32) {
	all = make([]float32, set.TotalSteps())
	rows = make([][]float32, set.Len())
	rest := all
	for k := range rows {
		rows[k] = rest[:set.Steps(k)]
		rest = rest[set.Steps(k):]
	}
	return all, rows
}

// addBySkill adds a part that sets out.BySkill to the metrics of the candidate's predictions from skills alone, if there are such
// predictions.
func (out *testResult) addBySkill(p *team.Plan, c *comparison) {
	if c.bySkill == nil {
		return
	}
	out.BySkill = &metric.Binary{}
	team.AddPart(p, costOfMetrics, out.BySkill, func() (metric.Binary, error) {
		return measureLogits("test by skill", c.bySkill, c.test.Right())
	})
}
