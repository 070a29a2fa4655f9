package systemtest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// school performs operations on a simulated cluster, and remembers what the cluster has acknowledged.
type school struct {
	*simCluster
	api       *client.Client            // an admin's client for any coordinator
	direct    map[string]*client.Client // an admin's client for each coordinator
	colleague *client.Client            // the client of a second user, who has no admin token
	hold      stageHold
	errors    errorLog
	logf      func(format string, args ...any)

	courses map[string]*courseLedger
	lake    *lakeLedger // nil until an operation uses the lake
	erased  []erasedStudent
	before  *state.View // the state after the previous check

	step      int // number of steps that have started
	hurried   int // number of steps that will end without waiting and checking
	violation *violation
}

// A violation describes how an invariant was broken.
type violation struct {
	step      int
	invariant string
	detail    string
}

func (v *violation) String() string {
	return fmt.Sprintf("step %d violates %q: %s", v.step, v.invariant, v.detail)
}

func openSchool(t *testing.T, logf func(string, ...any)) *school {
	s := &school{logf: logf, courses: map[string]*courseLedger{}}
	s.hold.stages = map[string]string{}
	for _, name := range schoolCourses {
		s.courses[name] = newCourseLedger(name)
	}
	s.startCluster(t)
	s.before = s.view()
	return s
}

// play performs the steps until an invariant is violated.
func (s *school) play(steps userSteps) {
	for _, step := range steps {
		s.step++
		s.perform(step)
		if s.violation != nil {
			return
		}
	}
	s.hurried = 0
	s.perform(userStep{"release", liveCourse, 0})
	s.checkErasuresFinish()
}

// perform performs a step, waits for the work that it causes, and checks the invariants.
func (s *school) perform(step userStep) {
	c := s.courses[step.course]
	err := userOperations[step.operation].perform(s, c, step.choice)
	s.logf("%s %s: error %v", time.Now().Format(time.TimeOnly), step, err)
	s.checkResponse(step.operation, err)
	if s.hurried > 0 {
		s.hurried--
		return
	}
	s.settle()
	s.checkInvariants(c, step.choice)
	s.before = s.view()
}

// hurry makes the next two steps follow each other at once, so the second meets the background work of the first.
func (s *school) hurry(*courseLedger, int) error {
	s.hurried = 2 // this step and the next
	return nil
}

// violate records a violation, unless there already is one. It does not fail the test, so that the sequence can be shrunk.
func (s *school) violate(invariant, format string, args ...any) {
	if s.violation == nil {
		s.violation = &violation{s.step, invariant, fmt.Sprintf(format, args...)}
	}
}

// eventually records a violation unless check succeeds within 90 simulated seconds.
func (s *school) eventually(invariant string, check func() error) {
	if s.violation != nil {
		return
	}
	if err := pollFor(90*time.Second, check); err != nil {
		s.violate(invariant, "%v", err)
	}
}

// pollFor calls check until it succeeds or the time is over, and returns its last result.
func pollFor(limit time.Duration, check func() error) error {
	return poll.Backoff(100*time.Millisecond, limit).Within(limit).Retry(context.Background(), check)
}

// view returns the leader's state.
func (s *school) view() *state.View { return s.coordinators[s.leader()].State().Read() }

// settle waits until the cluster has finished its work. A held job may block other work, which is not a violation.
func (s *school) settle() {
	if s.hold.heldStage() == "" {
		s.eventually("all work ends", s.unfinishedWork)
	} else if err := pollFor(15*time.Second, s.unfinishedWork); err != nil {
		s.logf("    during the hold: %v", err)
	}
}

// unfinishedWork returns an error that describes work in progress. It ignores held jobs, the canary phase of rollouts,
// and rollouts that wait for a user.
func (s *school) unfinishedWork() error {
	v := s.view()
	for _, j := range v.OpenJobs() {
		held, ok := v.Stage(nil, j.ID, s.hold.heldStage())
		if j.Kind == "serve" || (ok && held.Status == wire.Running) {
			continue
		}
		for stage := range v.Running(j.ID) {
			return fmt.Errorf("job %s is running the stage %s", j.ID, stage.Name)
		}
		return fmt.Errorf("job %s is %s: %s", j.ID, j.Status, j.Reason)
	}
	for _, d := range v.Deployments(nil) {
		awaitsUser := !d.Auto && len(v.Replicas(d.Model)[d.Next]) > 0
		if d.Status == wire.Starting && !awaitsUser {
			return fmt.Errorf("deployment %s is starting: %s", d.Model, d.Reason)
		}
	}
	if erasure.IsDue(v, time.Now()) {
		return fmt.Errorf("an erasure pass is due at index %d", v.Index())
	}
	if due := retrain.DueRetrainings(v, time.Now().UnixMilli()); len(due) > 0 {
		return fmt.Errorf("the retraining of %s@%d is due", due[0].Model, due[0].Version)
	}
	return nil
}
