package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// The beginnings of the reasons why a run skips its training.
const (
	nothingNew = "no new answers"
	waitsMore  = "waiting for more answers"
	trainsNow  = ""
)

// wantOutcome waits for a run, and checks whether it has skipped its training.
func (c *newCourse) wantOutcome(what, job, want string) {
	c.t.Helper()
	got := c.awaitRun(job, wire.Done).Skipped
	evaluated := slices.Contains(c.stagesThatRan(job), "evaluate")
	if !strings.HasPrefix(got, want) || (got == "") != (want == "") || evaluated != (want == "") {
		c.t.Fatalf("%s: got the reason %q (evaluated: %t), want %q", what, got, evaluated, want)
	}
}

func (c *newCourse) stagesThatRan(job string) (names []string) {
	for _, s := range c.status(c.api, job).Stages {
		if s.Status == wire.Done && s.Reused == "" {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	return names
}

func (c *newCourse) registeredVersions() int {
	m, _ := c.coordinators[c.leader()].State().Read().Model(nil, "physics")
	return m.Versions
}

// nextScheduledRun waits until the schedule starts a run by itself.
func (c *newCourse) nextScheduledRun() (job string) {
	c.t.Helper()
	before, _ := c.coordinators[c.leader()].State().Read().Schedule(nil, "physics")
	c.await("a scheduled run", time.Hour, func() bool {
		s, _ := c.coordinators[c.leader()].State().Read().Schedule(nil, "physics")
		job = s.Run
		return job != before.Run
	})
	return job
}

func (c *newCourse) retryFrom(job, stage string) string {
	c.t.Helper()
	r, err := c.api.Retry(c.t.Context(), job, wire.RetryRequest{From: stage})
	if err != nil {
		c.t.Fatal(err)
	}
	return r.ID
}

// waitingJob returns a job file that runs every minute, and waits for a tenth of new answers for up to four minutes.
func waitingJob(more string) string {
	return strings.Replace(fmt.Sprintf(physicsJob, more), `"0 3 1 7 *"`, `{cron: "* * * * *", min_new: 0.1, max_wait: 4m}`, 1)
}

func TestQuietRun_RegistersNothingWhileOnlyAnotherCourseGetsAnswers(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.store(strings.ReplaceAll(fmt.Sprintf(physicsJob, ""), "physics", "music"))
		c.store(fmt.Sprintf(physicsJob, "score: {format: csv}"))
		c.run()
		c.enrol(60)
		trained := c.trigger()
		c.wantOutcome("the first answers", trained, trainsNow)
		for night := range 2 {
			if _, err := c.api.SendAttempts(t.Context(), "music", physicsStudent(night), answersOfStudent(night)); err != nil {
				t.Fatal(err)
			}
			job := c.trigger()
			c.wantOutcome("a quiet night", job, nothingNew)
			want := []string{"deploy", "deploy-starter", "export", "extract", "score", "starter", "validate"}
			if diff := cmp.Diff(want, c.stagesThatRan(job)); diff != "" {
				t.Errorf("stages that ran (-want +got):\n%s", diff)
			}
			for _, key := range []string{"test", "weights_sha256", "version"} {
				got, want := c.status(c.api, job).Result[key], c.status(c.api, trained).Result[key]
				if got == nil || !slices.Equal(got, want) {
					t.Errorf("result %s: got %s, want %s", key, got, want)
				}
			}
		}
		if got := c.registeredVersions(); got != 2 {
			t.Errorf("got %d versions, want 2", got)
		}
		c.enrol(1)
		c.wantOutcome("one new student without min_new", c.trigger(), trainsNow)
		c.awaitEqualStates()
	})
}

func TestQuietRun_TrainsOnceAfterEachChange(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.handOver()
		trainsOnce := func(what string) {
			c.wantOutcome(what, c.trigger(), trainsNow)
			c.wantOutcome("the second run after "+what, c.trigger(), nothingNew)
		}
		c.erase(physicsStudent(7))
		trainsOnce("an erasure")
		c.store(fmt.Sprintf(physicsJob, "train: {epochs: 2}"))
		trainsOnce("an edit")
		if _, err := c.api.RollBackDeployment(t.Context(), "physics", wire.TrafficRequest{}); err != nil {
			t.Fatal(err)
		}
		c.wantServing(1)
		trainsOnce("a rollback")

		c.store(fmt.Sprintf(physicsJob, "train: {epochs: 2}\nfresh: true"))
		c.run()
		c.wantOutcome("a second fresh run", c.trigger(), trainsNow)
	})
}

func TestScheduledRun_WaitsForEnoughAnswersUpToTheMaximumAge(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(_ *testing.T, c *newCourse) {
		c.handOver()
		c.store(waitingJob("train: {epochs: 1}"))
		c.wantOutcome("an edit", c.nextScheduledRun(), trainsNow)
		c.enrol(3)
		c.wantOutcome("3 of 60 students", c.nextScheduledRun(), waitsMore)
		c.enrol(3)
		c.wantOutcome("6 of 60 students", c.nextScheduledRun(), trainsNow)

		c.enrol(1)
		for range 3 {
			c.wantOutcome("1 of 66 students", c.nextScheduledRun(), waitsMore)
		}
		c.wantOutcome("the maximum age", c.nextScheduledRun(), trainsNow)
		c.enrol(1)
		c.wantOutcome("a manual run", c.trigger(), trainsNow)
	})
}

func TestScheduledRun_TrainsOnItsOwnDataWhenRetried(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.handOver()
		c.store(waitingJob("train: {epochs: 1}\ncross_validate: {folds: 2}\ngates: {fold_spread: 0}\ntune: {trials: 2, space: {train.lr: {low: 0.01, high: 0.02}}}"))
		c.wantOutcome("an edit", c.nextScheduledRun(), trainsNow)
		c.enrol(1)
		waiting := c.nextScheduledRun()
		c.wantOutcome("1 of 60 students", waiting, waitsMore)
		want := []string{"deploy", "deploy-starter", "extract", "starter", "validate"}
		if diff := cmp.Diff(want, c.stagesThatRan(waiting)); diff != "" {
			t.Errorf("stages that ran (-want +got):\n%s", diff)
		}

		retry := c.retryFrom(waiting, "evaluate")
		c.wantOutcome("a retry", retry, trainsNow)
		if ran := c.stagesThatRan(retry); !slices.Contains(ran, "shard") || !slices.Contains(ran, "train") {
			t.Errorf("the retry ran %v, want also shard and train", ran)
		}
		c.wantOutcome("the run after the retry", c.nextScheduledRun(), nothingNew)
	})
}

func TestQuietRun_FollowsACanaryThatOutlastsItsJob(t *testing.T) {
	withNewCourse(t, func(_ *testing.T, c *newCourse) {
		c.store(strings.Replace(fmt.Sprintf(physicsJob, ""), "replicas: 1", "replicas: 1, strategy: canary, canary: [50], hold: 20s", 1))
		c.run()
		c.enrol(60)
		c.wantOutcome("the first answers", c.trigger(), trainsNow)
		c.wantServing(2)
		c.wantOutcome("the end of the rollout", c.trigger(), nothingNew)
	})
}
