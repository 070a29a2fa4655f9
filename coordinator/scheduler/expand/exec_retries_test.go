package expand_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/dataplane/featurelevel"
)

func TestExpand_RunsACommandOnceUnlessRetriesAreWanted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		jobKeys, stageKeys string
		want               bool
	}{
		"default":  {want: true},
		"schedule": {jobKeys: "schedule: '@daily'"},
		"retries":  {stageKeys: "retries: 2,"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := "name: own\nkind: graph\nstages: [{name: fit, kind: exec, " + c.stageKeys + " exec: {command: [fit]}}]\n" + c.jobKeys
			spec, err := jobfile.ParseSpec("job.yaml", []byte(file))
			if err != nil {
				t.Fatal(err)
			}
			stages, err := expand.Stages(spec, expand.Run{Level: featurelevel.Newest})
			if err != nil {
				t.Fatal(err)
			}
			if got := stages[0].RunsOnce; got != c.want {
				t.Errorf("RunsOnce = %t, want %t", got, c.want)
			}
			if got := stages[0].Retries; got != 2 {
				t.Errorf("retries of other failures = %d, want 2", got)
			}
		})
	}
}
