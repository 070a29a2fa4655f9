package systemtest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/tiertest"
)

// promotedModel gives the second run a production model, so that it also counts lost answers.
const promotedModel = "register: {model: weekly, promote: true}\ngates: {auc: 0.01, accuracy: 0, improvement: 0}"

// dividedStages returns the names of the stages that are divided, in their order.
func dividedStages() []string { return []string{"extract", "validate", "shard", "evaluate"} }

// resultsOf returns the outputs and results that must not depend on the workers, by STAGE/NAME.
func (c *dividedCluster) resultsOf(j wire.JobView) map[string]string {
	c.t.Helper()
	results := map[string]string{}
	for _, name := range []string{
		"extract/dataset", "validate/dataset", "features/features", "shard/shards", "train/weights", "evaluate/report", "evaluate/predictions",
	} {
		stage, output, _ := strings.Cut(name, "/")
		s, _ := c.view().Stage(nil, j.ID, stage)
		results[name] = s.Outputs[output]
	}
	validate, _ := c.view().Stage(nil, j.ID, "validate")
	for _, output := range []string{"report", "profile"} {
		results["validate/"+output] = c.readWithoutTimes(validate.Outputs[output])
	}
	for _, name := range []string{"dataset", "validation", "test", "baselines", "weights_sha256"} {
		results[name] = string(j.Result[name])
	}
	for name, value := range results {
		if value == "" {
			c.t.Errorf("job %s has no %s", j.ID, name)
		}
	}
	return results
}

// readWithoutTimes returns a JSON blob without the times of the runs, which depend on the duration of earlier stages.
func (c *dividedCluster) readWithoutTimes(hash string) string {
	c.t.Helper()
	text, err := lake.Read(c.t.Context(), c.api.Blobs(lake.ErrNotFound), hash)
	c.must(err)
	return regexp.MustCompile(`"(\w+_)?at": *\d+`).ReplaceAllString(string(text), "")
}

// checkIncrement checks that a run has read only the second week, and has found its duplicate.
func (c *dividedCluster) checkIncrement(j wire.JobView) {
	c.t.Helper()
	var got struct{ Read, Quarantined int }
	c.must(json.Unmarshal(j.Result["dataset"], &got))
	c.must(json.Unmarshal(j.Result["validation"], &got))
	if want := 10*dividedStudents + 1; got.Read != want {
		c.t.Errorf("rows read = %d, want %d", got.Read, want)
	}
	if got.Quarantined != 1 {
		c.t.Errorf("quarantined events = %d, want 1", got.Quarantined)
	}
}

// checkLosses checks that the stages have continued after the loss of a member.
func (c *dividedCluster) checkLosses(stages []string) {
	c.t.Helper()
	for _, stage := range stages {
		if round, _ := c.view().Round(nil, c.job, stage); round.Losses == 0 {
			c.t.Errorf("stage %s has lost no member, want a loss", stage)
		}
	}
}

// teamFault happens once in a stage, while all members work.
type teamFault func(c *dividedCluster, leader, helper string)

func killLeader(c *dividedCluster, leader, _ string) { c.kill(leader) }

func killHelper(c *dividedCluster, _, helper string) { c.kill(helper) }

// breakHelper makes a helper's reads fail, until the extraction has ended.
func breakHelper(c *dividedCluster, _, helper string) {
	c.storage[helper].set(failingTasks)
	c.await("the end of the extraction", 10*time.Minute, func() bool {
		s, _ := c.view().Stage(nil, c.job, "extract")
		return s.Status.Final()
	})
	c.storage[helper].set(busyMachine)
}

func TestDividedPipeline_GivesSameResultsForAnyTeam(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	skipInLightRace(t)
	var want map[string]string
	withDividedCluster(t, 1, func(_ *testing.T, c *dividedCluster) {
		c.keys = promotedModel
		c.startSecondWeek(1)
		j := c.awaitEnd(wire.Done)
		c.checkIncrement(j)
		want = c.resultsOf(j)
	})

	for name, test := range map[string]struct {
		workers int
		fault   teamFault
		stages  []string // in which the fault happens
		repeats string
	}{
		"3 workers":             {workers: 3, repeats: "8 workers"},
		"8 workers":             {workers: 8},
		"killed leaders":        {workers: 3, fault: killLeader, stages: dividedStages()},
		"killed helpers":        {workers: 3, fault: killHelper, stages: dividedStages()},
		"failing helper":        {workers: 3, fault: breakHelper, stages: []string{"extract"}},
		"killed leaders of two": {workers: 2, fault: killLeader, stages: dividedStages(), repeats: "killed leaders"},
		"killed leaders of 8":   {workers: 8, fault: killLeader, stages: dividedStages(), repeats: "killed leaders"},
		"killed helpers of 8":   {workers: 8, fault: killHelper, stages: dividedStages(), repeats: "killed helpers"},
	} {
		t.Run(name, func(t *testing.T) {
			if test.repeats != "" {
				tiertest.SkipRepetition(t, test.repeats)
			}
			withDividedCluster(t, test.workers, func(t *testing.T, c *dividedCluster) {
				c.keys = promotedModel
				c.startSecondWeek(1)
				for _, stage := range dividedStages() {
					leader, helper := c.awaitTeam(stage)
					if slices.Contains(test.stages, stage) {
						test.fault(c, leader, helper)
					}
				}
				j := c.awaitEnd(wire.Done)
				c.checkLosses(test.stages)
				if diff := gocmp.Diff(want, c.resultsOf(j)); diff != "" {
					t.Errorf("results (-one worker +team):\n%s", diff)
				}
			})
		})
	}
}

func TestDividedExtraction_OccupiesOneWorkerIfItReadsAllRows(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	withDividedCluster(t, 2, func(t *testing.T, c *dividedCluster) {
		c.addWeek(0)
		c.submit(2, true)
		c.awaitEnd(wire.Done)
		if s, _ := c.view().Stage(nil, c.job, "extract"); s.Limit != 1 {
			t.Errorf("limit = %d, want 1", s.Limit)
		}
	})
}

func TestDividedValidation_FailsOnceAndFreesEveryWorker(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	withDividedCluster(t, 3, func(t *testing.T, c *dividedCluster) {
		c.startSecondWeek(5 * dividedStudents)
		c.awaitTeam("validate")
		j := c.awaitEnd(wire.Failed)
		if !strings.Contains(j.Reason, "duplicate") {
			t.Errorf("reason = %q, want the gate on duplicates", j.Reason)
		}
		s, _ := c.view().Stage(nil, c.job, "validate")
		if s.Cause != wire.CauseGate {
			t.Errorf("cause = %q, want %q", s.Cause, wire.CauseGate)
		}
		if s.Outputs["report"] == "" {
			t.Error("the failed stage has no report")
		}
		var got []string
		for _, task := range c.view().Tasks(nil, c.job, "validate") {
			got = append(got, fmt.Sprintf("%s in attempt %d", task.Status, task.Attempt))
		}
		slices.Sort(got)
		want := []string{"failed in attempt 1", "stopped in attempt 1", "stopped in attempt 1"}
		if diff := gocmp.Diff(want, got); diff != "" {
			t.Errorf("tasks (-want +got):\n%s", diff)
		}

		// A gang starts only when all its tasks have a core.
		r, err := c.api.Submit(t.Context(), "name: next\nkind: graph\nstages: [{name: all, kind: noop, run: gang, tasks: 3}]\n")
		c.must(err)
		c.job = r.ID
		c.awaitEnd(wire.Done)
	})
}

// The leader is killed after the request, so the stage may leave parts that belong to no dataset.
func TestDividedStage_LeavesNothingOfErasedStudents(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	skipInLightRace(t)
	for _, stage := range dividedStages() {
		t.Run(stage, func(t *testing.T) {
			if stage != "extract" {
				tiertest.SkipRepetition(t, "extract")
			}
			withDividedCluster(t, 3, func(t *testing.T, c *dividedCluster) {
				search := atresttest.NewSearch(t)
				masker := mask.New([]byte(mask.DefaultKey))
				var request wire.ForgetStudentsRequest
				for n := range dividedStudents / 8 {
					student := dividedStudent(n)
					search.Add("student", student, masker.Mask(student))
					request.Students = append(request.Students, wire.StudentToForget{Student: student})
				}
				c.startSecondWeek(1)
				leader, _ := c.awaitTeam(stage)
				if found := search.In(t, c.dir); !slices.Contains(found, "c1/blobs: student") {
					t.Fatalf("before the erasure, the students are in %v, want them in the blobs", found)
				}
				_, err := c.api.ForgetStudents(t.Context(), request)
				c.must(err)
				c.kill(leader)
				c.awaitErasure(dividedStudent(0))
				c.awaitEnd(wire.Done)

				if found := search.In(t, c.dir); len(found) > 0 {
					t.Errorf("after the erasure, the students are in %v, want them nowhere", found)
				}
			})
		})
	}
}

// awaitErasure waits for a student's certificate, and for the cleanup of the coordinator's disk.
func (c *dividedCluster) awaitErasure(student string) {
	c.t.Helper()
	poll.Every(2*time.Second).Within(10*time.Minute).Until(c.t, "the end of the erasure", func() bool {
		c.dateNewBlobs()
		if _, err := c.api.Erasure(c.t.Context(), student); err != nil {
			return false
		}
		remaining, err := c.api.Forgotten(c.t.Context())
		return err == nil && len(remaining.Disks) == 0
	})
}

// dateNewBlobs sets the last use of new blobs to the simulated time. The file system gives them the real time, which is later.
func (c *dividedCluster) dateNewBlobs() {
	c.t.Helper()
	paths, err := filepath.Glob(filepath.Join(c.dir, "c1", "blobs", "??", "*"))
	c.must(err)
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.ModTime().After(time.Now()) {
			_ = os.Chtimes(path, time.Time{}, time.Now()) // fails if the erasure has just removed the blob
		}
	}
}
