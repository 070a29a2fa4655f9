package metrics_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/metrics"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestCollector_CountsTasksByPool(t *testing.T) {
	t.Parallel()
	c := busy(t)
	for _, pool := range []string{"gpu", "idle"} {
		n := wire.Node{ID: pool + "-1", Session: "s", Pool: pool, Resources: wire.Resources{Cores: 1}, Stages: stagekind.Versions()}
		c.must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
	}
	for _, pool := range []string{"gpu", "empty"} {
		stages := []wire.Stage{stage("a", stagekind.Noop), stage("b", stagekind.Noop), stage("c", stagekind.Noop)}
		c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: pool, Name: pool, Pool: pool}, Stages: stages})
	}
	placement := wire.Placement{Task: "gpu/a/0", Node: "gpu-1", Session: "s", Granted: wire.Resources{Cores: 1}}
	c.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{placement}})

	checkTaskSeries(t, c, `
cohort_scheduler_tasks{pool="",state="placed"} 1
cohort_scheduler_tasks{pool="",state="tried_again"} 0
cohort_scheduler_tasks{pool="",state="waiting"} 1
cohort_scheduler_tasks{pool="empty",state="placed"} 0
cohort_scheduler_tasks{pool="empty",state="tried_again"} 0
cohort_scheduler_tasks{pool="empty",state="waiting"} 3
cohort_scheduler_tasks{pool="gpu",state="placed"} 1
cohort_scheduler_tasks{pool="gpu",state="tried_again"} 0
cohort_scheduler_tasks{pool="gpu",state="waiting"} 2
cohort_scheduler_tasks{pool="idle",state="placed"} 0
cohort_scheduler_tasks{pool="idle",state="tried_again"} 0
cohort_scheduler_tasks{pool="idle",state="waiting"} 0
`)
}

func TestCollector_ExportsZeroTasksWithoutWorkersAndJobs(t *testing.T) {
	t.Parallel()
	checkTaskSeries(t, &cluster{t: t, s: state.New()}, `
cohort_scheduler_tasks{pool="",state="placed"} 0
cohort_scheduler_tasks{pool="",state="tried_again"} 0
cohort_scheduler_tasks{pool="",state="waiting"} 0
`)
}

// checkTaskSeries compares the leader's series of cohort_scheduler_tasks with want.
func checkTaskSeries(t *testing.T, c *cluster, want string) {
	t.Helper()
	text, err := testutil.CollectAndFormat(metrics.New(c.source(true)), expfmt.TypeTextPlain, "cohort_scheduler_tasks")
	if err != nil {
		t.Fatal(err)
	}
	_, got, _ := strings.Cut(string(text), "# TYPE cohort_scheduler_tasks gauge")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("series (-want +got):\n%s", diff)
	}
}
