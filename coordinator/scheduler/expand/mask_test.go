package expand_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

const (
	clusterKey = "env:CLUSTER"
	publicMask = "mask: {key: public}\n"
)

// readWithKey completes a regular run's extraction, whose dataset has the given key. The job file has the given further lines.
func readWithKey(t *testing.T, c *schedulertest.Cluster, name, lines, key string, role wire.RunRole) {
	t.Helper()
	s := mustExpand(t, lakeFile(name, "id")+lines, expand.Run{})
	job := wire.Job{ID: name + "-1", Name: name, Kind: s.Spec.Kind, Spec: s.Text, Role: role}
	c.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: s.Stages[:1]})
	c.Node("w", 1)
	c.Decide()
	task := c.Running()[0]
	dataset := &wire.Dataset{ID: name, Name: name, Mask: mask.New([]byte(key)).Fingerprint()}
	c.Must(wire.CmdTaskResult, wire.TaskResult{Task: task.ID, Token: task.Token, Dataset: dataset})
}

func TestSubmit_ChoosesTheMaskKey(t *testing.T) {
	type outcome struct {
		Key, OfSchedule string
		Warns, Refuses  bool
	}
	secret := outcome{Key: clusterKey, OfSchedule: clusterKey}
	keyed := expand.Run{MaskReference: clusterKey, NeedsMaskKey: true}
	keyless := expand.Run{NeedsMaskKey: true}
	for name, c := range map[string]struct {
		earlier []string // names of the jobs that have run
		lines   string
		run     expand.Run
		want    outcome
	}{
		"a new cluster":             {run: keyed, want: secret},
		"a key of its own":          {lines: "mask: {key: 'env:OWN'}", run: keyed, want: outcome{Key: "env:OWN"}},
		"the public key":            {lines: publicMask, run: keyless, want: outcome{Key: mask.Public}},
		"neither TLS nor a key":     {want: outcome{Warns: true}},
		"TLS without a key":         {run: keyless, want: outcome{Refuses: true}},
		"a public cluster key":      {run: expand.Run{MaskReference: mask.Public, NeedsMaskKey: true}, want: outcome{Warns: true}},
		"only public datasets":      {earlier: []string{"open"}, run: keyed, want: secret},
		"only public ones, no key":  {earlier: []string{"open"}, run: keyless, want: outcome{Warns: true}},
		"only simulated students":   {earlier: []string{"tutor"}, run: keyed, want: secret},
		"simulated ones, no key":    {earlier: []string{"tutor"}, run: keyless, want: outcome{Warns: true}},
		"only a public benchmark":   {earlier: []string{"timing"}, run: keyed, want: secret},
		"a benchmark and no key":    {earlier: []string{"timing"}, run: keyless, want: outcome{Refuses: true}},
		"only its own public run":   {earlier: []string{"nightly"}, run: keyed, want: outcome{Warns: true}},
		"mixed datasets":            {earlier: []string{"open", "closed"}, run: keyed, want: secret},
		"mixed datasets and no key": {earlier: []string{"open", "closed"}, run: keyless, want: outcome{Refuses: true}},
		"a public last run":         {earlier: []string{"nightly", "closed"}, run: keyed, want: outcome{Warns: true}},
		"an extended study": {
			earlier: []string{"closed"}, run: expand.Run{Extends: "closed-1"}, want: outcome{Key: "env:S", OfSchedule: "env:S"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := schedulertest.NewCluster(t)
			for _, job := range c.earlier {
				switch job {
				case "closed":
					readWithKey(t, cluster, job, "mask: {key: 'env:S'}", "a secret", wire.RegularRun)
				case "tutor":
					readWithKey(t, cluster, job, publicMask, mask.DefaultKey, wire.RegularRun)
				case "timing":
					readWithKey(t, cluster, job, publicMask, mask.DefaultKey, wire.Benchmark)
				default:
					readWithKey(t, cluster, job, "", mask.DefaultKey, wire.RegularRun)
				}
			}
			c.run.Level = wire.FeatureLevel
			c.run.State = cluster.Store.Read()
			got := outcome{Refuses: true}
			if s, err := expand.Submit(lakeFile("nightly", "id")+c.lines, c.run); err == nil {
				stored, err := jobfile.ParseStored("job", s.Text)
				if err != nil {
					t.Fatal(err)
				}
				got = outcome{Key: stored.Mask.Key, Warns: s.MaskWarning() != ""}
				got.OfSchedule = s.ScheduleMask()
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestSubmit_GivesThePublicKeyTheStagesOfAJobWithoutAKey(t *testing.T) {
	want := mustExpand(t, lakeFile("p", "id"), expand.Run{}).Stages
	got := mustExpand(t, lakeFile("p", "id")+publicMask, expand.Run{}).Stages
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSubmit_ReplacesAScheduleReferenceThatHasNeverWorked(t *testing.T) {
	c := schedulertest.NewCluster(t)
	s := mustExpand(t, lakeFile("nightly", "id"), expand.Run{})
	job := wire.Job{ID: "nightly-1", Name: "nightly", Kind: s.Spec.Kind, Spec: s.Text, Role: wire.RegularRun}
	c.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: s.Stages[:1]})
	c.Node("w", 1)
	c.Decide()
	task := c.Running()[0]
	c.Must(wire.CmdTaskResult, wire.TaskResult{Task: task.ID, Token: task.Token, Error: "no such secret", Cause: wire.CauseFatal})

	run := expand.Run{State: c.Store.Read(), ScheduleMask: "env:WRONG", MaskReference: clusterKey, Level: wire.FeatureLevel}
	if got := mustExpand(t, lakeFile("nightly", "id"), run).Spec.Mask.Key; got != clusterKey {
		t.Errorf("mask.key = %q, want %q", got, clusterKey)
	}
}
