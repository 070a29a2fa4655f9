package wire

import (
	"fmt"

	"cohort/dataplane/featurelevel"
)

// GateStarter is the name of the gate that compares a candidate with the starter model.
const GateStarter = "starter"

// StarterStatus is the key "starter" of a job's result. A pipeline with register.starter reports it if the starter was
// in production before the training began.
type StarterStatus struct {
	Model   string `json:"model"`
	Version int    `json:"version"`
	// Promoted is true if this run put the version into production.
	Promoted bool `json:"promoted"`
}

// starterGate passes if the candidate has a higher AUC than the starter on the same test answers. To replace the starter,
// the gain must also be significant: a small course is tested after every training run, and would sooner or later win by chance.
func starterGate(e Evaluation) GateResult {
	r := GateResult{Name: GateStarter, Value: e.Of.AUC}
	if e.Starter == nil {
		r.Text = "the starter model was not tested"
		return r
	}
	r.Bound = e.Starter.AUC
	r.Pass = r.Value > r.Bound
	relation := "is not above"
	if r.Pass {
		relation = "is above"
	}
	r.Text = fmt.Sprintf("AUC %.4f %s the starter's %.4f", r.Value, relation, r.Bound)
	if r.Pass && e.needsEvidence() && e.GainLow <= 0 {
		r.Pass = false
		r.Text += ", but the gain may be chance" + e.GainIntervalText()
	}
	return r
}

// needsEvidence reports whether the candidate would replace the starter, and must be significantly better for that.
func (e *Evaluation) needsEvidence() bool {
	return e.AgainstStarter && e.Level >= featurelevel.NewerModels
}

// KeepsStarter reports whether the starter is in production and stays there, because the candidate does not beat it.
// That is a normal outcome of a run, whatever the other gates say. results are the results of the evaluation's gates.
func (e *Evaluation) KeepsStarter(results []GateResult) bool {
	for _, r := range results {
		if r.Name == GateStarter {
			return e.AgainstStarter && !r.Pass
		}
	}
	return false
}
