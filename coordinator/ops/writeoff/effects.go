package writeoff

import (
	"fmt"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// describeEffects describes the consequences of a write-off. unusable lists the blob and the manifests that depend on
// it.
func describeEffects(v *state.View, hash string, unusable []string) (effects []string) {
	add := func(format string, args ...any) { effects = append(effects, fmt.Sprintf(format, args...)) }
	if s, ok := findSegment(v, hash); ok {
		add("Attempts %d to %d disappear from students' histories and from later extractions, including any corrections among them.", s.First, s.Last)
		add("This cannot be undone: the cluster will not accept the blob again, not even from a backup.")
	}
	for _, j := range v.Journals() {
		for _, s := range j.Segments {
			switch hash {
			case s.Records:
				add("MLflow tracking stops until the blob is restored, because deleted runs could otherwise reappear.")
				add("Students can be erased meanwhile. Their MLflow runs are erased after the restore, before MLflow serves again.")
			case s.Series:
				add("The metric histories of MLflow's runs lose the points in this segment.")
			case s.Named:
				add("The blob is a list of MLflow's artifacts, which the leader writes again from the journal's records.")
			}
		}
	}
	for _, d := range v.Datasets(nil) {
		if slices.Contains(unusable, d.ID) {
			add("Dataset %.12s (%s) cannot be read until it is imported or extracted again. The next erasure of a student removes what is "+
				"lost from it, and treats models that were trained on it as having learned from that student.", d.ID, d.Name)
		}
	}
	for _, f := range v.Feeds() {
		isUnusable := func(d wire.FedDataset) bool { return slices.Contains(unusable, d.Dataset) || d.Extraction == hash }
		if slices.ContainsFunc(f.Datasets, isUnusable) {
			add("The students of model %s may have shorter histories until pipeline %s has run again.", f.Model, f.Pipeline)
		}
	}
	for _, m := range v.AllVersions() {
		if effect := describeVersionEffect(m, hash, unusable); effect != "" {
			add("Model %s@%d %s.", m.Model, m.Version, effect)
		}
	}
	if slices.ContainsFunc(v.CachedOutputs(), func(outputs map[string]string) bool { return hasAny(outputs, unusable) }) {
		add("Cached stage results that need the blob are dropped. The next run repeats those stages, and an extraction among them reads its whole source.")
	}
	add("Alerts and backups no longer report the blob. Erasure certificates list it as lost.")
	return effects
}

func describeVersionEffect(m *wire.ModelVersion, hash string, unusable []string) string {
	switch {
	case !m.HasWeights():
		return ""
	case m.Weights == hash && m.Stage == wire.Production:
		return "cannot be deployed or exported. New versions are not compared with it, so promoting one needs --force"
	case m.Weights == hash:
		return "cannot be deployed or exported"
	case m.Manifest == hash:
		return "cannot be verified, reproduced, or retrained after an erasure"
	case slices.Contains(unusable, m.Manifest):
		return "loses a file that it was trained from"
	}
	return ""
}

func hasAny(outputs map[string]string, hashes []string) bool {
	for _, hash := range outputs {
		if slices.Contains(hashes, hash) {
			return true
		}
	}
	return false
}
