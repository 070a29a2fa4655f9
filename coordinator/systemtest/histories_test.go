package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// Keys that the job files of a fedCourse may add.
const (
	alwaysPromoted = "gates: {auc: 0, accuracy: 0, improvement: 0}\n"
	failingGate    = "gates: {auc: 0.9999, accuracy: 0, improvement: 0}\n"
	monthly        = "schedule: {cron: '0 3 28 * *'}\n"
)

const watchedStudent = "learner001"

// fedCourse is a cluster with the model latin, whose students have only exported answers.
type fedCourse struct{ *school }

func testFedCourse(t *testing.T, test func(*testing.T, fedCourse)) {
	t.Parallel()
	tiertest.SkipSlow(t)
	synctest.Test(t, func(t *testing.T) {
		c := fedCourse{&school{logf: t.Logf}}
		c.hold.stages = map[string]string{}
		c.startCluster(t)
		defer func() { c.close() }() // a restore replaces the cluster
		test(t, c)
		if c.violation != nil {
			t.Error(c.violation)
		}
	})
}

// classWith returns the answers of a class in which each student has the given number of answers.
func classWith(answers int) answerBook {
	ledger := newCourseLedger(liveCourse)
	book := answerBook{}
	for range firstClassSize {
		student := ledger.newStudent()
		book[student] = ledger.nextAnswers(student, answers)
	}
	return book
}

func fedPipeline(name string, keys ...string) string {
	return "name: " + name + `
kind: pipeline
model: {kind: rekt}
train: {workers: 1, epochs: 1}
register: {model: latin, promote: true}
deploy: {replicas: 1, error_rate: 0, p99_ms: 0, calibration: 0}
` + strings.Join(keys, "\n")
}

func (c fedCourse) upload(answers int) string { return c.uploadAnswers(classWith(answers)) }

// lakeWith replaces the file of a lake, and returns the keys that read the lake.
func (c fedCourse) lakeWith(dir string, book answerBook) string {
	c.must(os.WriteFile(filepath.Join(dir, "answers.csv"), book.csv(), 0o600))
	return fmt.Sprintf("source: {kind: lake, lake: {url: %q}}\ndata: {columns: %s}", dir, bookColumns)
}

// run runs a job file as "cohort job run --release" does, and returns the job's ID.
func (c fedCourse) run(spec string, overrides ...string) string {
	c.t.Helper()
	if strings.Contains(spec, "schedule:") && len(overrides) == 0 {
		schedule, err := c.api.PutSchedule(c.t.Context(), wire.ScheduleRequest{Spec: spec, Release: true})
		c.must(err)
		run, err := c.api.TriggerSchedule(c.t.Context(), schedule.ID)
		c.done(run, err)
		return run.ID
	}
	reply, err := c.api.SubmitJob(c.t.Context(), wire.SubmitRequest{Spec: spec, Overrides: strings.Join(overrides, ","), Release: true})
	c.done(reply, err)
	return reply.ID
}

// done takes the results of a request, and waits for the work that it has started.
func (c fedCourse) done(_ any, err error) {
	c.t.Helper()
	c.must(err)
	sleep(time.Second)
	c.settle()
}

func (c fedCourse) force(version int) {
	c.t.Helper()
	d, _ := c.view().Deployment(nil, "latin")
	c.done(c.api.StartDeployment(c.t.Context(), "latin", wire.DeployRequest{Version: version, Spec: d.Spec, Auto: true, Force: true, Reason: "a test"}))
}

// expect checks the serving version, a student's number of answers, and a part of the reason why newer data waits.
func (c fedCourse) expect(version, answers int, waiting string) (view wire.StudentView) {
	c.t.Helper()
	c.must(pollFor(time.Minute, func() (err error) {
		view, err = c.readStudent(c.api, "latin", watchedStudent)
		if err == nil && view.Model == nil {
			return fmt.Errorf("no model serves: %s", view.Why)
		}
		return err
	}))
	if view.Model.Version != version || int(view.Answers) != answers {
		c.t.Fatalf("version %d serves %d answers, want version %d and %d answers", view.Model.Version, view.Answers, version, answers)
	}
	if got := c.histories().Waiting; !strings.Contains(got, waiting) || (waiting == "" && got != "") {
		c.t.Errorf("newer data waits because %q, want %q", got, waiting)
	}
	return view
}

func (c fedCourse) histories() *wire.HistoryStatus {
	v, err := c.api.Version(c.t.Context(), "latin", "production")
	c.must(err)
	return v.Histories
}

func TestHistories_FollowRegularRunsAndNeverGoBack(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		dir := t.TempDir()
		first := c.run(fedPipeline("p", monthly, alwaysPromoted, c.lakeWith(dir, classWith(20))))
		c.run(fedPipeline("p", monthly, failingGate, c.lakeWith(dir, classWith(22))))
		c.expect(1, 22, "")
		began := time.Now().UnixMilli()
		last := c.run(fedPipeline("p", monthly, alwaysPromoted, c.lakeWith(dir, classWith(24))))
		c.expect(3, 24, "")

		c.done(c.api.RollBackDeployment(t.Context(), "latin", wire.TrafficRequest{}))
		c.expect(1, 24, "")
		c.done(c.api.Retry(t.Context(), first, wire.RetryRequest{From: "validate"}))
		c.force(2)
		c.expect(2, 24, "")
		if h := c.histories(); h.Job != last || h.Until < began || h.Pipeline != "p" {
			t.Errorf("got %+v, want the job %s and a time from %d on", h, last, began)
		}

		source := c.lakeWith(dir, classWith(26))
		c.done(c.api.Retry(t.Context(), last, wire.RetryRequest{From: "extract"}))
		c.expect(4, 26, "")
		c.run(fedPipeline("p", monthly, alwaysPromoted, source, "validate: {freshness: 1h}"))
		c.expect(4, 26, "failed validation")
	})
}

func TestHistories_KeepAnswersThatAnUploadOrExperimentLacks(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		c.run(fedPipeline("p", alwaysPromoted, c.upload(24)))
		c.run(fedPipeline("p", failingGate, c.upload(22)))
		c.expect(1, 24, "answers: 80, students: 40")
		c.force(2)
		c.expect(2, 22, "")

		c.run(fedPipeline("p", alwaysPromoted, c.upload(20)), "data.events")
		c.expect(3, 22, "not a regular run")
		c.run(fedPipeline("p", failingGate, c.upload(26)), "data.events")
		c.expect(3, 22, "not a regular run")
		c.force(4)
		c.expect(4, 26, "")

		// The corrected export gives the version that is already serving.
		c.force(1)
		c.expect(1, 26, "")
		c.run(fedPipeline("p", alwaysPromoted, c.upload(24)))
		c.expect(1, 24, "")
	})
}

func TestHistories_ComeFromOnePipeline(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		c.run(fedPipeline("old", monthly, alwaysPromoted, c.upload(22)))
		c.run(fedPipeline("once", alwaysPromoted, c.upload(20)))
		c.expect(2, 22, "of pipeline old")
		c.run(fedPipeline("new", monthly, failingGate, c.upload(24)))
		c.expect(2, 22, "of pipeline old")
		c.force(3)
		c.expect(3, 24, "")

		c.done(c.api.RollBackDeployment(t.Context(), "latin", wire.TrafficRequest{}))
		c.run(fedPipeline("old", monthly, failingGate, c.upload(26)))
		c.expect(2, 24, "of pipeline new")

		c.force(1)
		c.done(c.api.DeleteSchedule(t.Context(), "new", wire.CheckRequest{}))
		c.done(c.api.TriggerSchedule(t.Context(), "old"))
		c.expect(1, 26, "")
	})
}

func TestHistories_IgnoreTheOutdatedUploadOfASchedule(t *testing.T) {
	testFedCourse(t, func(_ *testing.T, c fedCourse) {
		c.run(fedPipeline("p", monthly, alwaysPromoted, c.upload(20)))
		c.run(fedPipeline("p", monthly, failingGate, c.upload(22), "fresh: true"), "fresh")
		schedule, _ := c.view().Schedule(nil, "p")
		c.shutDownFor(time.Until(time.UnixMilli(schedule.Next)))
		c.done(nil, nil)
		c.expect(1, 22, "lacks answers")
	})
}

func TestHistories_FitTheVersionAndTheMaskKey(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		key := filepath.Join(t.TempDir(), "key")
		c.must(os.WriteFile(key, []byte("a key that the coordinators do not have"), 0o600))
		const noDrift = "validate: {drift: false}"
		c.run(fedPipeline("p", alwaysPromoted, c.upload(20)))
		c.run(fedPipeline("p", failingGate, c.upload(22)))

		c.run(fedPipeline("p", failingGate, noDrift, strings.Replace(c.upload(24), "item: question", "item: answer", 1)))
		c.expect(1, 22, "other ID columns")
		c.run(fedPipeline("p", failingGate, noDrift, c.upload(26), "course: other"))
		c.expect(1, 22, "another course")
		c.run(fedPipeline("p", failingGate, noDrift, c.upload(28), "mask: {key: 'file:"+key+"'}"))
		c.force(5)
		c.expect(5, 22, "mask key")
	})
}

func TestHistories_OutliveTheirJobAndVersion(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		c.run(fedPipeline("p", alwaysPromoted, c.upload(20)))
		book := classWith(22)
		book["newcomer"] = newCourseLedger(liveCourse).nextAnswers("newcomer", 5)
		job := c.run(fedPipeline("p", failingGate, c.uploadAnswers(book)))
		c.done(c.api.DeleteVersion(t.Context(), wire.DeleteVersion{Model: "latin", Version: 2}))
		c.done(c.api.DeleteJob(t.Context(), job, wire.DeleteRequest{}))
		dataset := c.histories().Dataset
		if _, err := c.api.DeleteDataset(t.Context(), dataset, wire.DeleteRequest{WithJobs: true}); code(err) != wire.CodeConflict {
			t.Errorf("deleting the current dataset: got %v, want a conflict", err)
		}

		c.done(c.api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: "newcomer"}}}))
		successor, ok := c.view().Dataset(nil, c.histories().Dataset)
		if !ok || successor.Students != firstClassSize {
			t.Fatalf("after the erasure: got the dataset %+v, want %d students", successor, firstClassSize)
		}
		c.shutDownFor(26 * time.Hour)
		c.must(c.collectGarbage(nil, 0))
		c.must(c.restoreBackup(nil, 0))
		c.expect(1, 22, "")

		c.run(fedPipeline("p", failingGate, c.upload(24)))
		c.expect(1, 24, "")
		if _, isKept := c.view().Dataset(nil, successor.ID); isKept {
			t.Error("the former dataset remains, although nothing needs it")
		}
	})
}

func TestHistories_RegradedAnswerReplacesCachedStates(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		book := classWith(20)
		c.run(fedPipeline("p", alwaysPromoted, c.uploadAnswers(book)))
		read := func() wire.StudentStanding {
			c.expect(1, 20, "")
			class, err := c.api.StandingsAt(t.Context(), "latin", wire.StandingsRequest{Students: []string{watchedStudent}, At: "2000-02-01"})
			c.must(err)
			return class.Students[0]
		}
		before := read()
		regraded := &book[watchedStudent][17]
		regraded.Correct = !regraded.Correct
		c.run(fedPipeline("p", failingGate, c.uploadAnswers(book)))
		warm := read()
		c.shutDownFor(time.Second)
		if diff := gocmp.Diff(read(), warm); diff != "" || gocmp.Equal(before.P, warm.P) {
			t.Errorf("got %v before and %v after the regrading; (-after a restart +cached):\n%s", before.P, warm.P, diff)
		}
	})
}

func TestFreshness_FailsWithoutNewAnswers(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		spec := fedPipeline("p", alwaysPromoted, c.lakeWith(t.TempDir(), classWith(20)), "validate: {freshness: 96h}")
		c.run(spec)
		if j := c.status(c.api, c.run(spec)); j.SkipReason() == "" {
			t.Errorf("a run without new answers is %s, and has not skipped its training", j.Status)
		}
		c.shutDownFor(24 * time.Hour)
		if j := c.status(c.api, c.run(spec)); j.Status != wire.Failed || !strings.Contains(j.Reason, "freshness") {
			t.Errorf("a day later, the run is %s (%s), want a failed freshness gate", j.Status, j.Reason)
		}
	})
}

func TestVersions_SurviveOperatingEditsAndPruning(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		spec := fedPipeline("p", monthly, alwaysPromoted, c.upload(20))
		c.run(spec)
		c.run(strings.NewReplacer("0 3 28", "0 4 27", "replicas: 1", "replicas: 2", "promote: true", "promote: true, keep: 3").Replace(spec))
		if got := len(c.view().Versions(nil, "latin")); got != 1 {
			t.Errorf("got %d versions, want 1", got)
		}

		c.hold.set("deploy")
		c.run(fedPipeline("p", failingGate, c.upload(22)))
		deletion := wire.DeleteVersion{Model: "latin", Version: 2}
		if _, err := c.api.DeleteVersion(t.Context(), deletion); code(err) != wire.CodeConflict {
			t.Errorf("deleting the version of a running job: got %v, want a conflict", err)
		}
		c.done(nil, c.release(nil, 0))
		c.done(c.api.DeleteVersion(t.Context(), deletion))
	})
}
