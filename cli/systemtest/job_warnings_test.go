package systemtest

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
)

func TestJobWarnings_AreShownOnceByEveryCommand(t *testing.T) {
	t.Parallel()
	const (
		job     = "name: g\nkind: graph\nstages: [{name: a, kind: noop}]\ntrain: {epochs: 3}\n"
		warning = "train has no effect"
	)
	env := []string{"COHORT_ADDR=" + startCluster(t, 1).URL()}
	once := write(t, "once.yaml", job)
	scheduled := write(t, "scheduled.yaml", job+"schedule: "+dailyAt(0)+"\n")
	for _, args := range [][]string{
		{"job", "validate", once},
		{"job", "plan", once},
		{"job", "run", once},
		{"job", "status", "g"},
		{"apply", scheduled},
		{"job", "run", scheduled},
	} {
		if o := cohort(t, "", env, args...); strings.Count(o.out+o.err, warning) != 1 {
			t.Errorf("%v: got %+v, want %q once", args, o, warning)
		}
	}
	deployment := write(t, "d.yaml", "deployment: {model: m}\ndeploy: {canary: [10, 50]}\n")
	if o := cohort(t, "", env, "apply", "--dry-run", deployment); !strings.Contains(o.err, "d.yaml: deploy.canary has no effect") {
		t.Errorf("got %+v, want a warning about deploy.canary", o)
	}
}

func TestJobInit_PrintsFilesWithoutWarnings(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"job", "pipeline"} {
		if got := jobfile.Warnings([]byte(cohort(t, "", nil, "job", "init", kind).out), time.Time{}); len(got) > 0 {
			t.Errorf("%s: got %q, want no warnings", kind, got)
		}
	}
}

func TestJobWarnings_NameThePublicMaskKey(t *testing.T) {
	t.Parallel()
	const advice = "the coordinators' mask.key"
	env := []string{"COHORT_ADDR=" + startCluster(t, 1).URL()}
	log := write(t, "log.csv", "user_id,problem_id,skill_id,correct,order_id\nann,q1,add,1,1\nann,q2,add,0,2\n")
	text := "name: roster\nkind: features\ndata: {events: " + log + "}\n"
	job := write(t, "job.yaml", text)
	for _, args := range [][]string{
		{"job", "plan", job},
		{"job", "run", "--detach", job},
		{"job", "status", "roster"},
		{"apply", "--dry-run", write(t, "scheduled.yaml", text+"schedule: "+dailyAt(0)+"\n")},
		{"job", "run", "--detach", write(t, "scheduled.yaml", text+"schedule: "+dailyAt(0)+"\n")},
		{"data", "import", log},
	} {
		o := cohort(t, "", env, args...)
		if got := strings.Count(o.out+o.err, jobfile.PublicMaskRisk); got != 1 {
			t.Errorf("%v: got %d warnings in %+v, want 1", args, got, o)
		}
		if got := o.out + o.err; !strings.Contains(got, advice) {
			t.Errorf("%v: got %q, want it to contain %q", args, got, advice)
		}
	}
}
