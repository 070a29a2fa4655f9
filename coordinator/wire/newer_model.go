package wire

import (
	"fmt"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/featurelevel"
)

// Update says how a candidate differs from the production version. Training settings do not count.
type Update string

// The kinds of updates.
const (
	UpdateData  Update = "data"  // the dataset is newer
	UpdateRules Update = "rules" // a serving rule, the mastery target or the mask key has changed, and possibly the dataset
	// UpdateErasure means that the dataset is production's without the erased students, whose erasures wait for a deadline.
	UpdateErasure Update = "erasure"
)

// acceptsUpdate reports whether the candidate may replace production without being better.
func acceptsUpdate(g jobfile.GatesSpec, e Evaluation) bool {
	return e.Update == UpdateRules || e.Update == UpdateErasure || (e.Update == UpdateData && g.AcceptNewer)
}

// productionGate returns the result of the gate "improvement", which compares the candidate with production.
func productionGate(g jobfile.GatesSpec, e Evaluation) GateResult {
	better := improvementGate(g.Improvement, e)
	if better.Pass {
		return better
	}
	notWorse := notWorseGate(better.Name, noiseMargin(ForgettingMargin, e.Paired()), e)
	if notWorse.Pass && isNearChance(e.Of) { // on meaningless outcomes, production is equally bad
		notWorse.Pass = false
		notWorse.Text += ", but it is close to chance, so the comparison shows nothing: check the data"
	}
	if acceptsUpdate(g, e) {
		notWorse.Text += explainUpdate(notWorse, e)
		return notWorse
	}
	if e.Update == UpdateData && notWorse.Pass {
		better.Text += "; set gates.accept_newer: true to promote a model with newer data unless it is worse"
	}
	if len(e.ChangedSettings) > 0 {
		better.Text += "; " + e.explainChangedSettings()
	} else if g.AcceptNewer && e.Baseline != 0 {
		better.Text += "; gates.accept_newer applies only to new data that lacks none of production's answers"
		if e.Level < featurelevel.IgnoredSettings {
			better.Text += ", with production's training settings"
		}
	}
	return better
}

// explainUpdate returns the end of the text of a gate that an update passes unless it is worse. Apply stores that text, so it depends
// on the evaluation's level.
func explainUpdate(r GateResult, e Evaluation) string {
	switch {
	case e.isWorseUpdate(r):
		return "; " + e.adviseOnDiff()
	case e.Update == UpdateErasure:
		return ""
	case e.Level < featurelevel.IgnoredSettings:
		return fmt.Sprintf(" (new %s must not make the model worse)", e.Update)
	case r.Pass:
		return fmt.Sprintf(" (a version with new %s needs no gain)", e.Update)
	}
	return ""
}

// isWorseUpdate reports whether the gate "improvement" has failed although it required no gain, and a setting may be the cause.
func (e *Evaluation) isWorseUpdate(r GateResult) bool {
	return r.Name == "improvement" && !r.Pass && r.Bound < 0 && r.Value < r.Bound && e.Level >= featurelevel.IgnoredSettings
}

// adviseOnDiff names the command that compares the candidate with production. An evaluation precedes the candidate's version number.
func (e *Evaluation) adviseOnDiff() string {
	return fmt.Sprintf(`to see what has changed, run "cohort model diff %s@%d @VERSION" with this version's number`, e.Model, e.Baseline)
}

// explainChangedSettings says why gates.accept_newer did not apply below featurelevel.IgnoredSettings. Apply stores this text.
func (e *Evaluation) explainChangedSettings() string {
	const format = "gates.accept_newer did not apply, because the training settings differ from those of %s in %s: " +
		"restore those settings, or have an admin promote or deploy this version once with --force --reason"
	return fmt.Sprintf(format, baselineOf(*e), strings.Join(e.ChangedSettings, ", "))
}

// isNearChance reports whether guessing might give an AUC. On n answers, the AUC of guessing has a standard deviation of 0.6/√n
// to 1/√n, depending on the fraction of correct answers.
func isNearChance(m Measures) bool {
	const chance, margins = 0.5, 3
	return m.AUC < chance+margins*noiseMargin(ForgettingMargin, m)
}

// notWorseGate passes if the candidate's AUC is at most margin below the baseline's.
func notWorseGate(name string, margin float64, e Evaluation) GateResult {
	auc := e.Paired().AUC
	r := GateResult{Name: name, Value: auc - e.Against.AUC, Bound: -margin, Pass: auc >= e.Against.AUC-margin}
	relation := "more than"
	if r.Pass {
		relation = "at most"
	}
	r.Text = fmt.Sprintf("AUC %.4f is %s %.4g below the %.4f of %s", auc, relation, margin, e.Against.AUC, baselineOf(e))
	return r
}
