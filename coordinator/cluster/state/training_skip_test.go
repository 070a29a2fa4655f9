package state_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/wire"
)

func TestTrainingSkip_SaysIfNewRowsAreUnusable(t *testing.T) {
	const nothingNew = "no new answers since old"
	for name, c := range map[string]struct{ before, now, want string }{
		"more unusable rows": {
			`{"unusable": 7}`, `{"unusable": 157}`, "150 new rows are unusable (invalid or without a skill), so the answers are those of old",
		},
		"equally many":  {`{"unusable": 7}`, `{"unusable": 7}`, nothingNew},
		"unknown count": {`{}`, `{"unusable": 7}`, nothingNew},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, wire.FeatureLevel)
			validate := batch("validate", "extract")
			validate.TrainingSkip = &wire.TrainingSkip{Settings: "same"}
			run := func(job, validation string) {
				stages := []wire.Stage{batch("extract"), validate, batch("shard", "validate")}
				l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: regularRun(job), Stages: stages})
				for _, s := range stages {
					l.report(job, s.Name, wire.TaskResult{Result: json.RawMessage(`{"validation": ` + validation + `}`)})
				}
			}
			run("old", c.before)
			run("next", c.now)
			s, _ := l.s.Read().Stage(nil, "next", "validate")
			if got := s.TrainingSkip.Reason; got != c.want {
				t.Errorf("reason to skip = %q, want %q", got, c.want)
			}
		})
	}
}
