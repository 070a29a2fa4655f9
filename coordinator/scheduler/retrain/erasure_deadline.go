package retrain

import (
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/cron"
	"cohort/coordinator/scheduler/rollout"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// isBeforeCutoff reports whether a version that was trained on erased students may still wait for a regular run.
func isBeforeCutoff(v *state.View, version *wire.ModelVersion, now int64) bool {
	return version.Remaining.HasDeadline() && !version.IsRetired() && now < rollout.CutoffOf(v, version)
}

// KeepsWeights reports whether a deadline lets a version keep its weights, even if the version is not in use. After the cutoff, it
// keeps them only for unfinished jobs, whose references an erasure cannot remove.
func KeepsWeights(v *state.View, version *wire.ModelVersion, now int64) bool {
	return isBeforeCutoff(v, version, now) || (version.Remaining.HasDeadline() && findWeightsReader(v, version) != "")
}

// findWeightsReader returns the ID of an unfinished job that reads a version's weights, or "". It ignores replicas.
func findWeightsReader(v *state.View, version *wire.ModelVersion) string {
	for _, j := range v.OpenJobs() {
		if j.Kind == string(stagekind.Serve) {
			continue
		}
		for _, s := range v.Stages(nil, j.ID) {
			for _, hash := range s.Resolved {
				if hash == version.Weights {
					return j.ID
				}
			}
		}
	}
	return ""
}

// describeCutoff says when the replacement of a version with a deadline begins.
func describeCutoff(v *state.View, version *wire.ModelVersion) string {
	utc, _ := cron.Zone("UTC") // always exists
	return fmt.Sprintf("%s (the deadline is %s)", cron.Text(rollout.CutoffOf(v, version), utc), cron.Text(version.Remaining.Deadline, utc))
}

// whyWeightsAreKept is whyWeightsRemain for a version that has a deadline, and is neither serving nor in production. It returns ""
// if the deadline is not the reason.
func whyWeightsAreKept(v *state.View, version *wire.ModelVersion) string {
	if !version.Remaining.HasDeadline() || version.Stage == wire.Production || hasTraffic(v, version) {
		return ""
	}
	ref := fmt.Sprintf("%s@%d", version.Model, version.Version)
	if d, ok := v.Deployment(nil, version.Model); ok && d.Next == version.Version {
		return fmt.Sprintf("%s is being rolled out: see \"cohort deploy status %s\"", ref, version.Model)
	}
	if reader := findWeightsReader(v, version); reader != "" {
		return fmt.Sprintf("%s keeps its weights at least until job %s has ended", ref, reader)
	}
	if version.IsRetired() {
		return ""
	}
	return fmt.Sprintf("%s remains available until %s", ref, describeCutoff(v, version))
}

// awaitsOtherErasures reports whether a student's certificate waits for the retraining of a production version that was trained only
// on other erased students. With deadlines it does not, because production may always have such students.
func awaitsOtherErasures(student *wire.ForgottenStudent, production *wire.ModelVersion) bool {
	return student.Deadline == 0 && production.Remaining != nil && !production.Remaining.HasDeadline()
}
