package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// by makes an actor send the next commands.
func (l *log) by(actor string) *log {
	l.actor = actor
	return l
}

// historyEntry is the part of a change that says who made it, and why.
type historyEntry struct{ What, Actor, Reason, Passed string }

func (l *log) expectLastChange(want historyEntry) {
	l.t.Helper()
	history := l.s.Read().History(nil, rasch)
	c := history[len(history)-1]
	if diff := cmp.Diff(want, historyEntry{c.What, c.Actor, c.Reason, c.Passed}); diff != "" {
		l.t.Errorf("last change (-want +got):\n%s", diff)
	}
}

func TestJobOwner_IsWhoeverAskedForTheJob(t *testing.T) {
	for _, level := range []int{featurelevel.Owners - 1, wire.FeatureLevel} {
		l := servedInTurn(t, level, 1)
		one := []wire.Stage{batch("one")}
		l.by("ann").must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "submitted", Owner: "forged"}, Stages: one})
		l.must(wire.CmdStopJob, wire.StopJob{Job: "submitted"})
		l.by("bob").must(wire.CmdRetryJob, wire.RetryJob{Job: "submitted", As: "unused"})
		l.must(wire.CmdRetryJob, wire.RetryJob{Job: "j1", From: "evaluate", As: "copy"})

		schedule := weekly(100)
		schedule.Schedule.When.Overlap = jobfile.OverlapQueue
		l.must(wire.CmdPutSchedule, schedule)
		l.by("leader").must(wire.CmdFireSchedule, fire(100, 200))
		l.must(wire.CmdStartRun, start(100))
		l.by("cy").must(wire.CmdTriggerSchedule, wire.TriggerSchedule{Schedule: "s", At: 150, Job: wire.Job{ID: "s-150"}, Stages: one})
		queued := start(150)
		queued.By = wire.ByTrigger
		queued.Stop = "s-100"
		l.by("leader").must(wire.CmdStartRun, queued)

		past := wire.Backfill{Schedule: "s", Total: 1, Next: 5, Parallel: 1}
		backfill := l.by("dee").must(wire.CmdPutBackfill, wire.PutBackfill{Backfill: past})
		l.by("leader").must(wire.CmdStepBackfill, wire.StepBackfill{ID: backfill.ID, At: 5, Job: wire.Job{ID: "past"}, Stages: one})

		for job, want := range map[string]string{"submitted": "ann", "copy": "bob", "s-100": "schedule s", "s-150": "cy", "past": "dee"} {
			if level < featurelevel.Owners {
				want = ""
			}
			if got := l.job(job).Owner; got != want {
				t.Errorf("level %d: owner of %s = %q, want %q", level, job, got, want)
			}
		}
	}
}

func TestModelHistory_NamesTheOwnerOfAJob(t *testing.T) {
	for name, c := range map[string]struct {
		level        int
		sender, want string
	}{
		"worker":               {wire.FeatureLevel, "worker a", "ann"},
		"user who names a job": {wire.FeatureLevel, "bob", "bob"},
		"before the upgrade":   {featurelevel.Owners - 1, "worker a", "worker a"},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, c.level)
			l.by("ann").submitRun(regularRun("run"), "w1")
			l.by(c.sender).registerRun("run", signed("w1"))
			l.expectLastChange(historyEntry{What: wire.ChangeRegistered, Actor: c.want})
			l.must(wire.CmdPromote, promotionBy("run", 1))
			l.expectLastChange(historyEntry{What: wire.ChangePromoted, Actor: c.want})
		})
	}
}

func TestModelHistory_NamesTheClusterAfterAnErasure(t *testing.T) {
	l := servedInTurn(t, wire.FeatureLevel, 1)
	l.eraseFrom(1, false)
	old, _ := l.s.Read().Version(nil, rasch, 1)
	l.by("leader").must(wire.CmdRetrainModel, wire.RetrainModel{
		Model: rasch, Version: 1, CheckIndex: old.ModifyIndex,
		Job: wire.Job{ID: "again", Name: wire.RetrainingName(rasch)}, Stages: append(l.lifeOf("w2"), batch("deploy", "register")),
	})
	l.by("worker a").must(wire.CmdPromote, to(l.ends("again", "w2", asIs), wire.Production))
	l.expectLastChange(historyEntry{What: wire.ChangePromoted, Actor: "the cluster"})
}

func TestModelHistory_NamesWhoStartedARollout(t *testing.T) {
	const last = "last step"
	auto := wire.MoveTraffic{Auto: true, Reason: last}
	for name, c := range map[string]struct {
		level                 int
		starter, job, reason  string
		finisher              string
		finish                wire.MoveTraffic
		wantActor, wantReason string
	}{
		"user":      {starter: "bob", reason: "new unit", finisher: "leader", finish: auto, wantActor: "bob", wantReason: "new unit"},
		"no reason": {starter: "bob", finisher: "leader", finish: auto, wantActor: "bob", wantReason: last},
		"job": {
			starter: "worker a", job: "run", reason: "passed", finisher: "leader", finish: auto,
			wantActor: "ann", wantReason: "passed",
		},
		"completed by a colleague": {
			starter: "bob", reason: "new unit", finisher: "cy", finish: wire.MoveTraffic{Reason: "tested"},
			wantActor: "bob", wantReason: "new unit; completed by cy: tested",
		},
		"forced at the end": {
			starter: "bob", finisher: "root", finish: wire.MoveTraffic{Force: true, Admin: true, Reason: "exam"},
			wantActor: "root", wantReason: "exam",
		},
		"before the upgrade": {
			level: featurelevel.Owners - 1, starter: "bob", reason: "new unit", finisher: "leader", finish: auto,
			wantActor: "leader", wantReason: last,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if c.level == 0 {
				c.level = wire.FeatureLevel
			}
			l := servedInTurn(t, c.level, 1)
			begin := deploymentBy(c.job, l.by("ann").trainRun(regularRun("run"), "w2"))
			begin.Reason = c.reason
			l.by(c.starter).must(wire.CmdStartDeployment, begin)
			l.serve(2)
			c.finish.Model = rasch
			c.finish.Routes = all(2)
			l.by(c.finisher).must(wire.CmdMoveTraffic, c.finish)
			l.expectLastChange(historyEntry{What: wire.ChangePromoted, Actor: c.wantActor, Reason: c.wantReason})
			if got := l.deployment().StartedBy; got != "" {
				t.Errorf("started_by = %q after the rollout, want none", got)
			}
		})
	}
}

// forceRollout registers a second version without an evaluation against production, and lets an admin start its rollout.
func forceRollout(t *testing.T, level int) *log {
	t.Helper()
	l := registryAt(t, level)
	l.version("j1", "w1", asIs)
	begin := startOf(l.version("j2", "w2", asIs))
	l.rollOut(1)
	begin.Force = true
	begin.Admin = true
	begin.Reason = "exam"
	l.by("root").must(wire.CmdStartDeployment, begin)
	return l
}

func TestModelHistory_RecordsAForcedRolloutWhenItStarts(t *testing.T) {
	l := forceRollout(t, wire.FeatureLevel)
	l.expectLastChange(historyEntry{wire.ChangeForced, "root", "exam", "baseline"})
	if got := wire.Replay(l.s.Read().History(nil, rasch)).Stages[2]; got != wire.Development {
		t.Errorf("stage = %s, want development", got)
	}
	if got := l.job("serve2").Owner; got != "root" {
		t.Errorf("owner of the replicas = %q, want root", got)
	}
	l.serve(2)
	l.by("bob").route(all(2))
	l.expectLastChange(historyEntry{wire.ChangePromoted, "root", "exam", "baseline"})

	forceRollout(t, featurelevel.Owners-1).expectLastChange(historyEntry{What: wire.ChangePromoted, Actor: "test"})
}
