package state

import (
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// prepareBaseline records whether an evaluation that has just become ready must run the predictor in production, and in which pool.
func (t *tx) prepareBaseline(s *wire.Stage) {
	if s.Kind != stagekind.Evaluate {
		return
	}
	s.BaselinePredictor = nil
	s.LeavesPool = false
	v := t.view()
	model := strings.TrimPrefix(s.Inputs["production"], wire.ModelInput)
	production := t.version(model, v.productionOf(model))
	if production == nil || production.Predictor == nil {
		return
	}
	s.BaselinePredictor = production.Predictor
	canCompare := func(pool string) bool { return predictorPermission(s, v.NodesIn(nil, pool)).baseline != "" }
	s.LeavesPool = !canCompare(v.poolOf(s)) && canCompare("")
}

// predictorPermission returns the permission of a stage that runs predictors, given the workers of its pool. An evaluation does not
// wait for a worker that allows the predictor in production. Without one, it fails the gate "comparison".
func predictorPermission(s *wire.Stage, pool []*wire.Node) (p Permission) {
	if s.Predictor != nil {
		p = commandPermission([]string{s.Predictor.Program}, pool)
	}
	if s.BaselinePredictor == nil {
		return p
	}
	both := p
	both.baseline = s.BaselinePredictor.Program
	if slices.ContainsFunc(pool, func(n *wire.Node) bool { return isReady(n) && both.IsGrantedBy(n) }) {
		return both
	}
	return p
}

// LeavesPool reports whether a job has an unfinished stage that runs on the workers without a pool instead of the job's own.
func (v *View) LeavesPool(job string) bool {
	s, ok := v.Stage(nil, job, evaluateStage)
	return ok && s.LeavesPool && !s.Status.Final()
}
