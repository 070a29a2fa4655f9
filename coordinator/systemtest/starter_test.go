package systemtest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// physicsJob is a job file like the template "course". The placeholder takes further keys.
const physicsJob = `name: physics
kind: pipeline
course: physics
schedule: "0 3 1 7 *"
source: {kind: attempts}
model: {kind: rekt}
register: {model: physics, promote: true, starter: true}
deploy: {replicas: 1}
%s
`

// answersPerStudent is the number of answers that each student of a newCourse gives.
const answersPerStudent = 24

// newCourse drives the course physics in a simulated cluster.
type newCourse struct {
	*simCluster
	api      *client.Client
	students int // number of students who have answered
}

const courseAdminToken = "admin-token-of-the-course"

// withNewCourse runs a test in simulated time, on a cluster of three coordinators.
func withNewCourse(t *testing.T, test func(t *testing.T, c *newCourse)) {
	t.Helper()
	t.Parallel()
	skipInLightRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newStoringCluster(t, func(c *coordinator.Config) { c.AdminToken = courseAdminToken })
		defer w.close()
		test(t, &newCourse{simCluster: w, api: w.client("laptop")})
	})
}

func (c *newCourse) store(job string) {
	c.t.Helper()
	if _, err := c.api.PutSchedule(c.t.Context(), wire.ScheduleRequest{Spec: job}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *newCourse) trigger() (job string) {
	c.t.Helper()
	sleep(time.Millisecond) // a run's ID has its time, and a whole run can take no simulated time
	r, err := c.api.TriggerSchedule(c.t.Context(), "physics")
	if err != nil {
		c.t.Fatal(err)
	}
	return r.ID
}

// courseRun is the outcome of a run of the course's pipeline.
type courseRun struct {
	Skipped  string              `json:"skipped"`
	Starter  *wire.StarterStatus `json:"starter"`
	Promoted bool                `json:"promoted"`
	Why      string              `json:"why"`
}

// awaitRun waits for a job to end with the wanted status.
func (c *newCourse) awaitRun(job string, want wire.Status) (run courseRun) {
	c.t.Helper()
	var j wire.JobView
	c.await("job "+job, time.Hour, func() bool {
		j = c.status(c.api, job)
		return j.Status.Final()
	})
	if j.Status != want {
		c.t.Fatalf("job %s is %s (%s), want %s", job, j.Status, j.Reason, want)
	}
	text, err := json.Marshal(j.Result)
	if err == nil {
		err = json.Unmarshal(text, &run)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return run
}

// run runs the pipeline, which must succeed.
func (c *newCourse) run() courseRun {
	c.t.Helper()
	return c.awaitRun(c.trigger(), wire.Done)
}

func physicsStudent(n int) string { return fmt.Sprint("student ", n) }

// answersOfStudent returns a student's attempts. Correct and wrong answers mostly alternate, which a trained model can predict
// and a rating cannot.
func answersOfStudent(n int) []wire.Attempt {
	chance := rand.New(rand.NewPCG(uint64(n), 1))
	attempts := make([]wire.Attempt, answersPerStudent)
	correct := n%2 == 0
	for k := range attempts {
		if chance.Float64() < 0.9 {
			correct = !correct
		}
		attempts[k] = wire.Attempt{
			ID: fmt.Sprint(k), Skill: "force", Item: fmt.Sprint("q", chance.IntN(4)), Correct: correct, Time: int64(946_684_000e6 + k*1e6),
		}
	}
	return attempts
}

// enrol lets new students answer. It fails the test unless a model responds to each request.
func (c *newCourse) enrol(students int) {
	c.t.Helper()
	for range students {
		student := physicsStudent(c.students)
		next, err := c.api.NextQuestion(c.t.Context(), "physics", student, wire.NextRequest{Skills: []string{"force"}})
		if err != nil || next.Next == nil || next.Model.Version == 0 {
			c.t.Fatalf("next question of %s: got %+v, %v", student, next, err)
		}
		r, err := c.api.SendAttempts(c.t.Context(), "physics", student, answersOfStudent(c.students))
		if err != nil || r.Accepted != answersPerStudent || r.Model == nil || len(r.Mastery) != 1 {
			c.t.Fatalf("attempts of %s: got %+v, %v", student, r, err)
		}
		c.students++
	}
}

// wantServing waits until a version is in production and responds for the first student.
func (c *newCourse) wantServing(version int) {
	c.t.Helper()
	c.await(fmt.Sprint("version ", version), time.Minute, func() bool {
		m, _, err := c.api.Model(c.t.Context(), "physics", 0, 0)
		view, viewErr := c.api.Student(c.t.Context(), "physics", physicsStudent(0))
		return err == nil && viewErr == nil && m.Production == version && view.Model != nil && view.Model.Version == version
	})
}

func (c *newCourse) wantNoAttention() {
	c.t.Helper()
	if got := explain.Attention(c.coordinators[c.leader()].State().Read(), nil, time.Now().UnixMilli()); len(got) > 0 {
		c.t.Errorf("got %+v, want nothing that needs attention", got)
	}
}

// handOver runs a new course until version 2, a trained version, is serving.
func (c *newCourse) handOver() {
	c.t.Helper()
	c.store(fmt.Sprintf(physicsJob, ""))
	c.run()
	c.enrol(60)
	c.run()
	c.wantServing(2)
}

func (c *newCourse) requestErasure(student string) {
	c.t.Helper()
	if _, err := c.api.ForgetStudents(c.t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: student}}}); err != nil {
		c.t.Fatal(err)
	}
}

// erase erases a student and waits for the certificate.
func (c *newCourse) erase(student string) {
	c.t.Helper()
	c.requestErasure(student)
	c.await("the certificate of "+student, 10*time.Minute, func() bool {
		_, err := c.api.Erasure(c.t.Context(), student)
		return err == nil
	})
}

func TestStarter_ServesNewCourseUntilTrainedModelTakesOver(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.serveSubject(c.api, "algebra", 1, "a", "course: algebra\n")
		c.answerSubject(c.api, "algebra", "a", "")
		c.store(fmt.Sprintf(physicsJob, ""))
		if run := c.run(); run.Skipped == "" || run.Starter == nil || !run.Starter.Promoted {
			t.Fatalf("without answers: got %+v, want a new starter and no training", run)
		}
		for _, students := range []int{0, 1, 0, 6} {
			c.enrol(students)
			if run := c.run(); run.Skipped == "" || run.Starter == nil || run.Starter.Version != 1 || run.Starter.Promoted {
				t.Fatalf("with %d students: got %+v, want the same starter and no training", c.students, run)
			}
		}
		c.wantNoAttention()

		c.enrol(53)
		job := c.trigger()
		c.stopCoordinator(c.leader(), false)
		c.await("the handover", time.Hour, func() bool {
			c.enrol(1)
			return c.status(c.api, job).Status.Final()
		})
		if run := c.awaitRun(job, wire.Done); !run.Promoted {
			t.Fatalf("got %+v, want a promotion", run)
		}
		c.wantServing(2)
		c.enrol(1)
		c.wantNoAttention()

		for n := range c.students {
			view, err := c.api.Student(t.Context(), "physics", physicsStudent(n))
			if err != nil || view.Answers != answersPerStudent {
				t.Errorf("%s has %d answers, %v; want %d", physicsStudent(n), view.Answers, err, answersPerStudent)
			}
		}
		if got := c.viewAnn(c.api, "algebra").Answers; got != 6 {
			t.Errorf("the other course has %d answers, want 6", got)
		}
	})
}

func TestStarter_StaysWhileTheTrainedModelIsWorse(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		// The model barely trains, and also fails the file's own gate.
		c.store(fmt.Sprintf(physicsJob, "train: {epochs: 1, lr: 0.0000001}\ngates: {auc: 0.99}"))
		c.run()
		for n := range 60 {
			attempts := answersOfStudent(n)
			for k := range attempts {
				attempts[k].Correct = (attempts[k].Item < "q2") == (n%10 > 0)
			}
			if _, err := c.api.SendAttempts(t.Context(), "physics", physicsStudent(n), attempts); err != nil {
				t.Fatal(err)
			}
		}
		for range 2 { // the second run has no new answers
			if run := c.run(); run.Promoted || !strings.Contains(run.Why, "starter") {
				t.Fatalf("got %+v, want no promotion because of the starter", run)
			}
		}
		c.wantServing(1)
		c.wantNoAttention()
	})
}

func TestStarter_StopsBeforeTrainingOnInvertedOutcomes(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		chance := rand.New(rand.NewPCG(5, 1))
		practise := func(lesson int, isInverted bool) {
			for student := range 50 {
				attempts := make([]wire.Attempt, 12)
				for k := range attempts {
					isCorrect := chance.Float64() < 0.98-0.06*float64(k) // later questions are harder
					attempts[k] = wire.Attempt{
						ID: fmt.Sprint(lesson, "-", k), Skill: "force", Item: fmt.Sprint("q", k), Correct: isCorrect != isInverted,
						Time: time.Date(1999, time.December, lesson, 9, k, 0, 0, time.UTC).UnixMicro(),
					}
				}
				if _, err := c.api.SendAttempts(t.Context(), "physics", physicsStudent(student), attempts); err != nil {
					t.Fatal(err)
				}
			}
		}
		c.store(fmt.Sprintf(physicsJob, "train: {epochs: 1}"))
		practise(1, false)
		c.run()
		practise(2, true)
		job := c.trigger()
		c.awaitRun(job, wire.Failed)
		if got := c.status(c.api, job).Reason; !strings.Contains(got, "--accept-drift") {
			t.Errorf("got the reason %q, want a failed drift check", got)
		}
	})
}

func TestStarter_KeepsGatesSetInJobFile(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.store(fmt.Sprintf(physicsJob, "gates: {auc: 0.99}"))
		c.run()
		c.enrol(60)
		c.awaitRun(c.trigger(), wire.Failed)
		c.wantServing(1)
	})
}

func TestStarter_IsRedeployedOnlyByRollback(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.handOver()
		if run := c.run(); run.Starter != nil {
			t.Errorf("after the handover: got %+v, want no starter", run)
		}
		c.wantServing(2)
		if _, err := c.api.Promote(t.Context(), wire.Promote{Model: "physics", Version: 1, Stage: wire.Production}); code(err) != wire.CodeGate {
			t.Errorf("promotion of the starter: got %v, want %s", err, wire.CodeGate)
		}
		if _, err := c.api.Reproduce(t.Context(), "physics", 1); code(err) != wire.CodeConflict {
			t.Errorf("reproduction of the starter: got %v, want %s", err, wire.CodeConflict)
		}
		if _, err := c.api.RollBackDeployment(t.Context(), "physics", wire.TrafficRequest{}); err != nil {
			t.Fatal(err)
		}
		c.wantServing(1)
		if run := c.run(); run.Promoted {
			t.Errorf("after the rollback: got %+v, want no promotion of the same weights", run)
		}
		c.erase(physicsStudent(3))
		c.wantServing(1)
	})
}

func TestStarter_AppliesGatesToRetrainingAfterErasure(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.handOver()
		c.requestErasure(physicsStudent(3))
		var v wire.VersionView
		c.await("the retrained version", 10*time.Minute, func() bool {
			var err error
			v, err = c.api.Version(t.Context(), "physics", "3")
			return err == nil
		})
		var gates []string
		for _, g := range v.Found.Gates {
			gates = append(gates, g.Name)
		}
		if got, want := strings.Join(gates, " "), "starter quality margin"; got != want {
			t.Errorf("got the gates %q, want %q", got, want)
		}
	})
}

func TestStarter_TakesOverIfTheRetrainingFailsItsGates(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.store(fmt.Sprintf(physicsJob, "gates: {auc: 0.99}"))
		c.run()
		c.enrol(60)
		c.awaitRun(c.trigger(), wire.Failed)
		transport := &http.Transport{DialContext: c.net.Host("laptop").Dial}
		defer transport.CloseIdleConnections()
		admin := client.New(c.addrs, client.Options{HTTP: &http.Client{Transport: transport}, Token: courseAdminToken})
		if _, err := admin.StartDeployment(t.Context(), "physics", wire.DeployRequest{Version: 2, Auto: true, Force: true, Reason: "test"}); err != nil {
			t.Fatal(err)
		}
		c.wantServing(2)

		c.erase(physicsStudent(3))
		c.wantServing(1)
		if view, err := c.api.Student(t.Context(), "physics", physicsStudent(0)); err != nil || view.Answers != answersPerStudent {
			t.Errorf("got %d answers, %v; want %d", view.Answers, err, answersPerStudent)
		}
	})
}

func TestStarter_WaitsForTheTestPeriodOfATimeSplit(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.store(fmt.Sprintf(physicsJob, "split: {by: time, test: 7d}"))
		c.run()
		c.enrol(10)
		if run := c.run(); !strings.Contains(run.Skipped, "split.test") {
			t.Errorf("got %+v, want no training because of split.test", run)
		}
	})
}

func TestStarter_FollowsARenamedCourse(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		job := fmt.Sprintf(physicsJob, "")
		c.store(job)
		c.run()
		c.store(strings.Replace(job, "course: physics", "course: mechanics", 1))
		c.run()
		c.enrol(1)
		c.wantServing(2)
		if run := c.run(); !strings.Contains(run.Skipped, fmt.Sprint(answersPerStudent)) {
			t.Errorf("got %+v, want a run that has read %d answers", run, answersPerStudent)
		}
	})
}

func TestCourses_AcceptAttemptsForAScheduledModel(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.store(strings.Replace(fmt.Sprintf(physicsJob, "gates: {auc: 0, accuracy: 0}"), ", starter: true", "", 1))
		send := func(model string, n int) error {
			_, err := c.api.SendAttempts(t.Context(), model, physicsStudent(n), answersOfStudent(n))
			return err
		}
		if err := send("", 0); err != nil {
			t.Fatal(err)
		}
		c.serveSubject(c.api, "algebra", 1, "a", "course: algebra\n")
		for n := 1; n < 60; n++ {
			if err := send([]string{"physics", "physics@production"}[n%2], n); err != nil {
				t.Fatal(err)
			}
		}
		if err := send("typo", 0); code(err) != wire.CodeNotFound {
			t.Errorf("attempts for an unknown model: got %v, want %s", err, wire.CodeNotFound)
		}
		c.run()
		c.wantServing(1)
		for n := range 3 {
			if view, err := c.api.Student(t.Context(), "physics", physicsStudent(n)); err != nil || view.Answers != answersPerStudent {
				t.Errorf("%s has %d answers, %v; want %d", physicsStudent(n), view.Answers, err, answersPerStudent)
			}
		}
	})
}
