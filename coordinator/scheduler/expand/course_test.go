package expand_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

const deploysOne = "deploy: {replicas: 1}\n"

// modelFile returns a pipeline that promotes a model. keys is appended to it.
func modelFile(model, keys string) string {
	const file = "name: %[1]s\nkind: pipeline\nsource: {kind: attempts}\nmodel: {kind: rekt}\nregister: {model: %[1]s, promote: true}\n"
	return fmt.Sprintf(file, model) + keys
}

func mustExpand(t *testing.T, text string, run expand.Run) expand.Submission {
	t.Helper()
	run.Level = wire.FeatureLevel
	s, err := expand.Submit(text, run)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestCheckSharedLog_RefusesOnlyASecondNewModel(t *testing.T) {
	type cluster = *schedulertest.Traffic
	serve := func(h cluster) { h.Start(1, jobfile.DefaultDeploy()) }
	stop := func(h cluster) { h.Must(wire.CmdStopDeployment, wire.StopDeployment{Model: schedulertest.Rasch}) }
	answer := func(model, course string) func(cluster) {
		a := wire.Attempt{ID: "1", Student: "ann", Skill: "k", Model: model, Course: course}
		return func(h cluster) { h.Must(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{a}}) }
	}
	schedule := func(model, keys string) func(cluster) {
		s := mustExpand(t, modelFile(model, keys+"schedule: '@yearly'\n"), expand.Run{})
		stored := wire.Schedule{Name: model, Kind: "pipeline", Spec: s.Text, SpecHash: s.Hash(), When: s.Spec.Schedule.Filled(), Next: 1}
		return func(h cluster) { h.Must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: stored}) }
	}
	job := func(keys string, run expand.Run) func(cluster) {
		s := mustExpand(t, modelFile("latin", keys), run)
		j := wire.Job{ID: "latin-1", Name: "latin", Kind: "pipeline", Spec: s.Text, SpecHash: s.Hash()}
		return func(h cluster) { h.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: s.Stages}) }
	}
	register := func(h cluster) { h.Register("music", "music-1", "w", 0.8) }
	type steps = []func(cluster)
	tests := []struct {
		name      string
		before    steps
		keys      string
		replaced  string
		isRefused bool
	}{
		{name: "other model is only registered", keys: deploysOne},
		{name: "other model is deployed", before: steps{serve}, keys: deploysOne, isRefused: true},
		{name: "own course", before: steps{serve}, keys: deploysOne + "course: music"},
		{name: "same subject", before: steps{serve}, keys: deploysOne + "keep_history: true"},
		{name: "no deployment", before: steps{serve}},
		{name: "model has a version", before: steps{serve, register}, keys: deploysOne},
		{name: "model has a schedule", before: steps{serve, schedule("music", deploysOne)}, keys: deploysOne, replaced: "music"},
		{name: "other model is stopped", before: steps{serve, answer("latin", "latin"), stop}, keys: deploysOne},
		{name: "other model has attempts", before: steps{serve, answer(schedulertest.Rasch, ""), stop}, keys: deploysOne, isRefused: true},
		{name: "other schedule", before: steps{schedule("latin", deploysOne)}, keys: deploysOne, isRefused: true},
		{name: "other schedule is replaced", before: steps{schedule("latin", deploysOne)}, keys: deploysOne, replaced: "latin"},
		{name: "other schedule has a course", before: steps{schedule("latin", deploysOne+"course: latin\n")}, keys: deploysOne},
		{name: "other schedule does not deploy", before: steps{schedule("latin", "")}, keys: deploysOne},
		{name: "other job", before: steps{job(deploysOne, expand.Run{})}, keys: deploysOne, isRefused: true},
		{name: "other job is a backfill", before: steps{job(deploysOne, expand.Run{Backfill: true})}, keys: deploysOne},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			h := schedulertest.NewTraffic(t, 1)
			for _, step := range test.before {
				step(h)
			}
			spec := mustExpand(t, modelFile("music", test.keys), expand.Run{}).Spec
			err := expand.CheckSharedLog(h.Store.Read(), spec, test.replaced)
			if got := err != nil; got != test.isRefused {
				t.Fatalf("error = %v, want a refusal: %t", err, test.isRefused)
			}
			for _, key := range []string{"course: music", "keep_history: true"} {
				if err != nil && !strings.Contains(err.Error(), key) {
					t.Errorf("error = %v, want it to offer %s", err, key)
				}
			}
		})
	}
}

func TestKeepHistory_ChangesNoStageWithoutACourse(t *testing.T) {
	want := mustExpand(t, modelFile("music", deploysOne), expand.Run{}).Stages
	got := mustExpand(t, modelFile("music", deploysOne+"keep_history: true"), expand.Run{}).Stages
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("stages differ (-want +got):\n%s", diff)
	}
}

func TestSubmit_KeepsTheCourseOfTheModel(t *testing.T) {
	const keptLatin = "course: latin\nkeep_history: true\n"
	latin := wire.CourseSettings{Course: "latin", KeepHistory: true}
	greek := wire.CourseSettings{Course: "greek"}
	for name, c := range map[string]struct {
		schedule, keys         string
		unpromoted, reproduces bool
		want                   wire.CourseSettings
	}{
		"the serving version":           {want: greek},
		"the model's keep_history":      {keys: "keep_history: true\n", want: greek},
		"the schedule":                  {schedule: yearly + keptLatin, want: latin},
		"a schedule without a course":   {schedule: yearly},
		"its own course":                {schedule: yearly + keptLatin, keys: "course: music\n", want: wire.CourseSettings{Course: "music"}},
		"a schedule's file":             {schedule: yearly + keptLatin, keys: yearly},
		"a reproduction":                {reproduces: true},
		"a version that does not serve": {unpromoted: true},
	} {
		t.Run(name, func(t *testing.T) {
			h := schedulertest.NewTraffic(t, 0)
			h.Course = greek
			h.Version(1)
			if !c.unpromoted {
				h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 1, Stage: wire.Production})
			}
			if c.schedule != "" {
				s := mustExpand(t, modelFile(schedulertest.Rasch, c.schedule), expand.Run{})
				stored := wire.Schedule{Name: s.Spec.Name, Kind: "pipeline", Spec: s.Text, When: s.Spec.Schedule.Filled(), Next: 1}
				h.Must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: stored})
			}
			complete := mustExpand(t, modelFile(schedulertest.Rasch, c.keys), expand.Run{}).Text // only the course can change this file
			s := mustExpand(t, complete, expand.Run{State: h.Store.Read(), Reproduces: c.reproduces})
			stored, err := jobfile.ParseStored("job file", s.Text)
			if err != nil {
				t.Fatal(err)
			}
			if got := (wire.CourseSettings{Course: stored.Course, KeepHistory: stored.KeepHistory}); got != c.want {
				t.Errorf("the stored file has %+v, want %+v", got, c.want)
			}
			if diff := cmp.Diff(mustExpand(t, s.Text, expand.Run{}).Stages, s.Stages); diff != "" {
				t.Errorf("the stages differ from those of the stored file (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSubmit_KeepsTheHistoryOfTheServingVersion(t *testing.T) {
	const (
		latin = "course: latin\n"
		empty = "keep_history: false\n"
	)
	for name, c := range map[string]struct {
		serving        wire.CourseSettings
		schedule, keys string
		reproduces     bool
		want           bool
	}{
		"a first course":            {keys: latin, want: true},
		"a kept history":            {serving: wire.CourseSettings{Course: "latin", KeepHistory: true}, keys: latin, want: true},
		"a course that began empty": {serving: wire.CourseSettings{Course: "latin"}, keys: latin},
		"another course":            {serving: wire.CourseSettings{Course: "greek", KeepHistory: true}, keys: latin},
		"an explicit false":         {keys: latin + empty},
		"a reproduction":            {keys: latin, reproduces: true},
		"the schedule's course":     {schedule: yearly + latin, want: true},
		"the schedule's false":      {schedule: yearly + latin + empty},
		"its own false":             {schedule: yearly + latin + "keep_history: true\n", keys: empty},
	} {
		t.Run(name, func(t *testing.T) {
			h := schedulertest.NewTraffic(t, 0)
			h.Course = c.serving
			h.Version(1)
			h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 1, Stage: wire.Production})
			if c.schedule != "" {
				storeSchedule(t, h.Cluster, modelFile(schedulertest.Rasch, c.schedule))
			}
			text := mustExpand(t, modelFile(schedulertest.Rasch, c.keys), expand.Run{}).Text // as a client rewrites it
			for _, submission := range []string{"the job file", "its stored file"} {
				text = mustExpand(t, text, expand.Run{State: h.Store.Read(), Reproduces: c.reproduces}).Text
				if got := strings.Contains(text, "keep_history: true"); got != c.want {
					t.Errorf("%s keeps the history: %t, want %t", submission, got, c.want)
				}
			}
		})
	}
}
