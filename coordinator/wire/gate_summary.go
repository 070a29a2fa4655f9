package wire

import (
	"fmt"
	"slices"
	"strings"
)

// Summaries are derived from an evaluation's numbers when it is read, so they do not depend on the release that stored it.

// WithGateSummaries returns a copy of the evaluation in which the gates have their Summary, Skipped and Advice fields.
func (e *Evaluation) WithGateSummaries() *Evaluation {
	described := *e
	described.Gates = slices.Clone(e.Gates)
	for k := range described.Gates {
		g := &described.Gates[k]
		if reason := e.explainUncheckedGate(g.Name); reason != "" {
			g.Summary = g.Name + " did not run: " + reason
			g.Skipped = g.Pass
		} else if !g.Pass {
			g.Summary = g.Name + " " + e.describeFailure(*g)
		}
		if g.Name == "first_answers" && !g.Pass { // no key of a job file has this gate's name
			g.Advice = "train on more students, or disable this gate and the auc gate with gates.auc: 0"
		}
	}
	return &described
}

// SummarizeFailedGates returns the joined summaries of the failed gates, or "" if all gates pass. For a candidate that had
// only to be no worse, it also says how to find the cause.
func (e *Evaluation) SummarizeFailedGates() string {
	var summaries []string
	isRelaxable := false
	for _, g := range e.WithGateSummaries().Gates {
		if !g.Pass {
			summaries = append(summaries, g.Summary)
			isRelaxable = isRelaxable || g.Name == "improvement" || g.Name == GateStarter
		}
	}
	if slices.ContainsFunc(e.Gates, e.isWorseUpdate) {
		summaries = append(summaries, e.adviseOnDiff())
	}
	if isRelaxable && len(e.ChangedSettings) > 0 {
		summaries = append(summaries, e.explainChangedSettings())
	}
	return strings.Join(summaries, "; ")
}

// explainUncheckedGate returns why a gate had nothing to check, or "" if it ran.
func (e *Evaluation) explainUncheckedGate(name string) string {
	switch {
	case name == "fold_spread" && len(e.Folds) == 0:
		return "there was no cross-validation"
	case name == "first_answers" && e.Of.AUC < weakAUC:
		return fmt.Sprintf("the AUC on all answers is below %g", weakAUC)
	case name == "logistic" && e.Logistic == nil:
		return "no logistic regression was fitted"
	case name == GateStarter && e.Starter == nil:
		return "the starter model was not tested"
	case name == "group_calibration" && !e.WorstGroup.hasCalibration():
		return "no group was measured"
	case name == "quality" && e.Quality == "":
		return "the data was not checked"
	case name == "comparison" && e.Overlap != nil && e.Overlap.Cause == OverlapBroken:
		return "the predictor of " + baselineOf(*e) + " cannot run"
	case name == "comparison":
		return baselineOf(*e) + " may have been trained on the test answers"
	}
	return ""
}

// describeFailure compares a failed gate's value with its threshold.
func (e *Evaluation) describeFailure(g GateResult) string {
	switch g.Name {
	case "improvement", "margin":
		return e.describeFailedComparison(g)
	case "first_answers", "logistic", GateStarter:
		if g.Value > g.Bound {
			return fmt.Sprintf("needs an AUC significantly above %.4f, but got %.4f", g.Bound, g.Value)
		}
		return fmt.Sprintf("needs an AUC above %.4f, but got %.4f", g.Bound, g.Value)
	case "fold_spread", "group_calibration":
		return fmt.Sprintf("%.4f is above %.4g", g.Value, g.Bound)
	case "quality":
		return "needs data that has passed its checks"
	}
	return fmt.Sprintf("%.4f is below %.4g", g.Value, g.Bound)
}

// describeFailedComparison is describeFailure for a gate that compares the candidate with production. A positive threshold is a
// required relative gain, and a negative threshold is an accepted loss of AUC.
func (e *Evaluation) describeFailedComparison(g GateResult) string {
	baseline := baselineOf(*e)
	switch {
	case g.Bound > 0 && g.Value < g.Bound:
		return fmt.Sprintf("%+.2f %% against %s is below %+.4g %%", 100*g.Value, baseline, 100*g.Bound)
	case g.Bound > 0:
		return fmt.Sprintf("%+.2f %% against %s is not significantly above 0", 100*g.Value, baseline)
	case g.Value >= g.Bound && isNearChance(e.Of):
		return fmt.Sprintf("needs an AUC clearly above 0.5, but got %.4f", e.Of.AUC)
	}
	return fmt.Sprintf("%+.4f AUC against %s is below %+.4f", g.Value, baseline, g.Bound)
}
