package wire

import "fmt"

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

// starterGate passes if the candidate has a higher AUC than the starter on the same test answers. The gain need not be
// significant: a small course has too few test students to show that, and would keep the worse model.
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
	return r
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
