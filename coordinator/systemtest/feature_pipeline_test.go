package systemtest

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// featureSchool has a course with answers and a serving starter, and the course's feature pipeline, which has run once.
type featureSchool struct {
	*school
	course *courseLedger
	name   string
}

func withFeatureSchool(t *testing.T, test func(t *testing.T, s featureSchool)) {
	t.Parallel()
	tiertest.SkipSlow(t)
	synctest.Test(t, func(t *testing.T) {
		s := featureSchool{school: openSchool(t, t.Logf)}
		defer func() {
			if s.violation != nil {
				t.Error(s.violation)
			}
			s.close()
		}()
		s.course = s.courses[liveCourse]
		s.name = s.course.featurePipeline()
		s.do("run")
		s.do("enrol")
		_, err := s.api.PauseSchedule(t.Context(), liveCourse, wire.CheckRequest{})
		s.must(err)
		_, err = s.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: s.course.featureFile("validate: {drift: true}")})
		s.must(err)
		s.triggerFeatures(wire.Done)
		test(t, s)
	})
}

func (s featureSchool) do(operation string) { s.perform(userStep{operation, liveCourse, 0}) }

func (s featureSchool) triggerFeatures(want wire.Status) (job string) {
	s.t.Helper()
	r, err := s.api.TriggerSchedule(s.t.Context(), s.name)
	s.must(err)
	s.settle()
	if j, _ := s.view().Job(nil, r.ID); j.Status != want {
		s.t.Fatalf("job %s is %s (%s), want %s", j.ID, j.Status, j.Reason, want)
	}
	if want == wire.Done {
		s.checkFeatureRun(s.course, r.ID)
	}
	return r.ID
}

// admitNewcomer records the answers of a new student at the current time.
func (s featureSchool) admitNewcomer() (student string) {
	student = s.course.newStudent()
	answers := s.course.nextAnswers(student, 1)
	answers[0].Time = time.Now().UnixMicro()
	s.must(s.recordAnswers(s.course, student, answers))
	return student
}

func (s featureSchool) awaitDriftAlert(want bool) {
	s.t.Helper()
	s.await("the drift alert to change", 5*time.Minute, func() bool {
		return want == strings.Contains(strings.Join(s.openAlerts(jobfile.WhenDrift), "\n"), s.name)
	})
}

// skipTime lets time pass, and waits for the run that catches up.
func (s featureSchool) skipTime(d time.Duration) {
	s.shutDownFor(d)
	s.await("a scheduled run", time.Minute, func() bool {
		schedule, ok := s.view().Schedule(nil, s.name)
		return ok && schedule.Next > time.Now().UnixMilli() && len(schedule.Waiting) == 0
	})
	s.settle()
}

func TestFeaturePipeline_KeepsCurrentSetOverTime(t *testing.T) {
	withFeatureSchool(t, func(t *testing.T, s featureSchool) {
		feeds := s.view().Feeds()
		quiet := s.triggerFeatures(wire.Done)
		if stage, _ := s.view().Stage(nil, quiet, "features"); stage.Reused == "" {
			t.Error("a run without new answers has computed the features again")
		}
		s.skipTime(30 * 24 * time.Hour)
		s.do("answer")
		newcomer := s.admitNewcomer()
		job := s.triggerFeatures(wire.Done)
		if stage, _ := s.view().Stage(nil, job, "extract"); stage.Resolved["base"] == "" {
			t.Error("the extraction does not continue the previous extraction")
		}

		_, err := s.api.Backfill(t.Context(), s.name, wire.BackfillRequest{From: "2000-01-28", To: "2000-01-29", Parallel: 1})
		s.must(err)
		s.await("the backfill's set", time.Minute, func() bool { return len(s.view().FeatureSets(nil)) == 3 })
		s.checkFeatureRun(s.course, job)

		_, err = s.api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: newcomer}}})
		s.must(err)
		delete(s.course.answers, newcomer)
		s.settle()
		_, err = s.api.Submit(t.Context(), s.course.featureFile("validate: {drift: false}")) // an experiment
		s.must(err)
		s.settle()
		if set, err := s.api.Feature(t.Context(), s.name); set.Job != job {
			t.Errorf("after the erasure: got the set of job %q and the error %v, want the set of job %q", set.Job, err, job)
		}
		s.checkFeatureRun(s.course, job)
		s.triggerFeatures(wire.Done)

		s.admitNewcomer()
		s.skipTime(400 * 24 * time.Hour)
		s.do("gc")
		if sets := s.view().FeatureSets(nil); len(sets) > 2 {
			t.Errorf("retention has left %d sets, want only the current set and its base", len(sets))
		}
		s.admitNewcomer()
		s.triggerFeatures(wire.Done)
		if diff := gocmp.Diff(feeds, s.view().Feeds()); diff != "" {
			t.Errorf("feeds (-before +after):\n%s", diff)
		}
	})
}

func TestFeaturePipeline_AlertsOnDriftUntilAccepted(t *testing.T) {
	withFeatureSchool(t, func(t *testing.T, s featureSchool) {
		rules := []jobfile.AlertRule{{Name: jobfile.WhenDrift, When: jobfile.WhenDrift}}
		s.coordinators[s.leader()].Reload(coordinator.Reloadable{Rules: rules})
		s.do("retag")
		job := s.triggerFeatures(wire.Failed)
		s.awaitDriftAlert(true)
		_, err := s.api.Retry(t.Context(), job, wire.RetryRequest{AcceptDrift: true})
		s.must(err)
		s.awaitDriftAlert(false)
		s.triggerFeatures(wire.Done)
	})
}

func TestFeaturePipeline_SharesNoNameWithOtherKinds(t *testing.T) {
	withFeatureSchool(t, func(t *testing.T, s featureSchool) {
		for taken, file := range map[string]string{
			liveCourse: strings.Replace(s.course.featureFile(""), s.name, liveCourse, 1),
			s.name:     strings.Replace(s.course.jobFile(0, ""), liveCourse, s.name, 1),
		} {
			_, planErr := s.api.Plan(t.Context(), file)
			_, scheduleErr := s.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: file})
			_, err := s.api.DeleteSchedule(t.Context(), taken, wire.CheckRequest{})
			s.must(err)
			_, submitErr := s.api.Submit(t.Context(), file) // the schedule's jobs still have the stored answers
			for k, err := range []error{planErr, scheduleErr, submitErr} {
				if code(err) != wire.CodeConflict {
					t.Errorf("request %d for the name %s: got %v, want a conflict", k, taken, err)
				}
			}
		}
	})
}

func TestPipeline_NeedsNoFeaturesForItsModel(t *testing.T) {
	withFeatureSchool(t, func(t *testing.T, s featureSchool) {
		s.do("skip-features")
		trained, _ := s.view().VersionNamed(nil, liveCourse, string(wire.Production))
		if _, hasSet := s.view().FeatureSet(nil, liveCourse); hasSet || trained.Starter {
			t.Fatalf("got a feature set: %t, the starter: %t; want neither", hasSet, trained.Starter)
		}
		s.do("reproduce")
		s.do("erase")
		retrained, _ := s.view().VersionNamed(nil, liveCourse, string(wire.Production))
		if retrained.Version == trained.Version || retrained.Starter {
			t.Fatalf("got %+v in production, want a retrained version", retrained)
		}
		s.checkErasuresFinish()

		s.do("fresh") // with features, and without cached results
		job := s.view().JobsNamed(nil, liveCourse, 1)[0]
		if train, _ := s.view().Stage(nil, job.ID, "train"); train.Outputs["weights"] != retrained.Weights {
			t.Errorf("got the weights %s with features, and %s without", train.Outputs["weights"], retrained.Weights)
		}
	})
}
