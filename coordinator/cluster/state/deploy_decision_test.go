package state_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// servingAt returns a log in which version 1 serves with two replicas, and version 2 may be promoted.
func servingAt(t *testing.T, level int) *log {
	t.Helper()
	l := registryAt(t, level)
	l.version("train1", "w1", asIs)
	l.start(1)
	l.serve(1)
	l.move(all(1)...)
	l.version("train2", "w2", asIs)
	return l
}

func startWithReplicas(version, replicas int) wire.StartDeployment {
	c := startOf(version)
	c.Spec.Replicas = replicas
	c.Stages = serveStages(replicas)
	return c
}

// submitSettings submits a job with a deploy section.
func (l *log) submitSettings(job string, replicas int, atPromotion bool) {
	l.t.Helper()
	start := startWithReplicas(l.production(), replicas)
	start.Job.ID = "restart"
	l.must(wire.CmdSubmitJob, wire.SubmitJob{
		Job: wire.Job{ID: job}, Stages: []wire.Stage{batch("only")},
		Deploy: &wire.DeploySettings{Model: rasch, Spec: start.Spec, AtPromotion: atPromotion, Start: &start},
	})
}

func (l *log) stopByUser(version int) {
	l.t.Helper()
	l.must(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch, Version: version, ByUser: true})
}

// startFromJob returns the request of a job that wants five replicas of version 2.
func startFromJob(job string) wire.StartDeployment {
	c := startWithReplicas(2, 5)
	c.FromJob = job
	c.Auto = true
	c.Unattended = true
	return c
}

func (l *log) expectReplicaCount(version, want int) {
	l.t.Helper()
	got := 0
	if job := l.deployment().Jobs[version]; job != "" {
		got = len(l.s.Read().Tasks(nil, job, "serve"))
	}
	if got != want {
		l.t.Errorf("version %d has %d replicas, want %d", version, got, want)
	}
}

func TestDeployDecision_JobFollowsTheLatest(t *testing.T) {
	scale := func(l *log) { l.must(wire.CmdStartDeployment, startWithReplicas(1, 3)) }
	stop := func(l *log) { l.stopByUser(0) }
	scheduled := func(l *log) { l.submit("run", batch("only")) }
	submit := func(l *log) { l.submitSettings("run", 5, false) }
	override := func(l *log) { l.submitSettings("run", 5, true) }
	edit := func(l *log) { l.submitSettings("edited", 4, false) }
	type steps []func(*log)
	for name, c := range map[string]struct {
		steps                 steps
		old, next, production int // replicas of versions 1 and 2, and the production version
	}{
		"scheduled run after a scaling": {steps{scale, scheduled}, 3, 3, 1},
		"scheduled run after a stop":    {steps{stop, scheduled}, 0, 0, 2},
		"submission after a scaling":    {steps{scale, submit}, 5, 5, 1},
		"scaling during a run":          {steps{submit, scale}, 3, 3, 1},
		"stop during a run":             {steps{submit, stop}, 0, 0, 2},
		"edit during a run":             {steps{submit, edit}, 4, 4, 1},
		"override after a scaling":      {steps{scale, override}, 3, 5, 1},
		"override after a stop":         {steps{stop, override}, 0, 5, 1},
		"scaling after an override":     {steps{override, scale}, 3, 3, 1},
	} {
		t.Run(name, func(t *testing.T) {
			l := servingAt(t, wire.FeatureLevel)
			for _, step := range c.steps {
				step(l)
			}
			l.must(wire.CmdStartDeployment, startFromJob("run"))
			l.expectReplicaCount(1, c.old)
			l.expectReplicaCount(2, c.next)
			if got := l.production(); got != c.production {
				t.Errorf("version %d is in production, want %d", got, c.production)
			}
		})
	}
}

func TestDeployDecision_SubmissionRestartsProduction(t *testing.T) {
	l := servingAt(t, wire.FeatureLevel)
	l.stopByUser(0)
	l.submitSettings("run", 3, false)
	l.expectReplicaCount(1, 3)
}

func TestDeployDecision_OutlastsAStoppedRollout(t *testing.T) {
	l := servingAt(t, wire.FeatureLevel)
	l.start(2)
	l.submitSettings("run", 4, false)
	l.expectReplicaCount(2, 4)
	l.stopByUser(2)
	l.expectReplicaCount(1, 4)
	l.declined(wire.CmdStartDeployment, startFromJob("run"), wire.CodeRolledBack, "")
}

func TestDeployDecision_RequiresFeatureLevel(t *testing.T) {
	l := servingAt(t, featurelevel.LatestDeploySettings-1)
	l.submitSettings("run", 4, false)
	l.expectReplicaCount(1, jobfile.DefaultDeploy().Replicas)
	l.stopByUser(0)
	if d := l.deployment(); d.Stopped || d.DecidedIndex != 0 || l.job("run").DeployIndex != 0 {
		t.Errorf("got %+v and %+v, want no new fields", d, l.job("run"))
	}
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	l.must(wire.CmdStartDeployment, startFromJob("run"))
	l.expectReplicaCount(2, 0)
}

func TestDeployDecision_FailedRolloutIsNotAStop(t *testing.T) {
	l := registryAt(t, featurelevel.LatestDeploySettings-1)
	l.version("train1", "w1", asIs)
	l.start(1)
	l.must(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch, Version: 1, Reason: "no memory"})
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	if l.deployment().Stopped {
		t.Error("the failed rollout counts as a stop")
	}
	l.stopByUser(0)
	if !l.deployment().Stopped {
		t.Error("the user's stop was not recorded")
	}
}
