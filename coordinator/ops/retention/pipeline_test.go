package retention

import (
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func TestLimitedPipeline_OfARegisterOnlyJobOwnsOnlySuchJobs(t *testing.T) {
	t.Parallel()
	const file = "{name: weekly, kind: pipeline, source: {kind: attempts}, model: {kind: rekt}, register: {model: tutor, keep: 1}}"
	p := limitedPipeline{files: parsedFiles{}, file: state.JobFile{Text: file, RegisterOnly: true}, name: "weekly", model: "tutor"}
	for _, isRegisterOnly := range []bool{false, true} {
		if got := p.owns(&wire.Job{Spec: file, RegisterOnly: isRegisterOnly}); got != isRegisterOnly {
			t.Errorf("register-only %t: owns() = %t, want %[1]t", isRegisterOnly, got)
		}
	}
}
