package state_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestDeleteJobs_RetentionRuleKeepsTheDataOfSchedules(t *testing.T) {
	for _, level := range []int{featurelevel.KeptAnswers - 1, featurelevel.KeptAnswers} {
		l := registryAt(t, level)
		l.storeJobFile("any")
		jobs := []wire.Job{{ID: "outdated", Schedule: "p"}, {ID: "scheduled", Schedule: "p"}, {ID: "manual"}}
		for _, j := range jobs {
			j.Name = "p"
			l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: chain(j.ID, "{}")})
			l.run(j.ID)
		}
		for _, j := range jobs {
			l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{j.ID}, ByRule: true})
			want := level == featurelevel.KeptAnswers && j.ID != "outdated"
			if _, got := l.s.Read().Job(nil, j.ID); got != want {
				t.Errorf("level %d, job %s: got kept %t, want %t", level, j.ID, got, want)
			}
		}
	}
}
