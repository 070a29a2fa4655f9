package expand_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

func TestStages_RepeatCommandsOfScheduledAndFreshJobs(t *testing.T) {
	t.Parallel()
	const (
		graph    = "kind: graph\n"
		pipeline = "kind: pipeline\nsource: {kind: attempts}\n"
		schedule = "schedule: '0 2 * * *'\n"
	)
	command := "name: j\nstages: [{name: report, kind: exec, exec: {command: [sh], outputs: [out], inputs: [{name: in, from: 'sha256:" +
		strings.Repeat("ab", 32) + "'}]}}]\n"
	for name, c := range map[string]struct {
		keys       string
		isBackfill bool
		want       []string
	}{
		"graph":              {keys: graph},
		"pipeline":           {keys: pipeline},
		"fresh graph":        {keys: graph + "fresh: true", want: []string{"report"}},
		"scheduled graph":    {keys: graph + schedule, want: []string{"report"}},
		"scheduled pipeline": {keys: pipeline + schedule, want: []string{"report"}},
		"backfill":           {keys: pipeline + schedule, isBackfill: true, want: []string{"report"}},
	} {
		t.Run(name, func(t *testing.T) {
			spec, err := jobfile.ParseSpec("job.yaml", []byte(command+c.keys))
			if err != nil {
				t.Fatal(err)
			}
			stages, err := expand.Stages(spec, expand.Run{Level: wire.FeatureLevel, Backfill: c.isBackfill})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, s := range state.PlanStages(schedulertest.NewCluster(t).Store.Read(), "j", stages) {
				if !s.Fresh {
					continue
				}
				got = append(got, s.Name)
				if !strings.Contains(s.Why, "schedule") {
					t.Errorf("the plan says %q of stage %s, want it to mention a schedule", s.Why, s.Name)
				}
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("stages that ignore the cache (-want +got):\n%s", diff)
			}
		})
	}
}
