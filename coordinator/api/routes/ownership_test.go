package routes_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

const (
	ownedFile = "name: nightly\nkind: pipeline\nsource: {kind: lake, lake: {url: /logs}}\nmodel: {kind: rekt}\n" +
		"register: {model: rasch, promote: true}\ndeploy: {replicas: 4}\nscore: {to: 's3://school/scores/'}\n"
	owningFile = ownedFile + "schedule: '@yearly'\n"
)

func renamed(file string) string { return strings.Replace(file, "nightly", "trial", 1) }

// deployedBench returns a cluster on which rasch@1 is in production and has a deployment.
func deployedBench(t *testing.T) *bench {
	t.Helper()
	b := newBench(t)
	b.ready()
	b.make("j1", "w1", 0.1)
	if _, err := b.api.Promote(t.Context(), wire.Promote{Model: "rasch", Version: 1, Stage: wire.Production}); err != nil {
		t.Fatal(err)
	}
	spec := jobfile.DefaultDeploy()
	spec.Replicas = 1
	if _, err := b.api.StartDeployment(t.Context(), "rasch", wire.DeployRequest{Version: 1, Spec: spec}); err != nil {
		t.Fatal(err)
	}
	return b
}

// permissions says what a submitted job may change.
type permissions struct {
	RegisterOnly, Regular, RegularData, Exports, HasSettings bool
	Replicas                                                 int // of the deployment, after the submission
}

func (b *bench) permissionsOf(q wire.SubmitRequest) permissions {
	b.t.Helper()
	reply, err := b.api.SubmitJob(b.t.Context(), q)
	if err != nil {
		b.t.Fatal(err)
	}
	j, _ := b.state.Read().Job(nil, reply.ID)
	export, _ := b.state.Read().Stage(nil, j.ID, jobfile.ExportStage)
	return permissions{
		RegisterOnly: j.RegisterOnly, Regular: j.Role == wire.RegularRun, RegularData: j.RegularData, HasSettings: j.DeployIndex != 0,
		Exports: strings.Contains(string(export.Settings), "s3:"), Replicas: b.deployed().Spec.Replicas,
	}
}

func TestJobAPI_DecidesWhatAJobMayChange(t *testing.T) {
	type request = wire.SubmitRequest
	b := deployedBench(t)
	check := func(name string, q request, want permissions) {
		want.Replicas = max(want.Replicas, 1)
		if diff := cmp.Diff(want, b.permissionsOf(q)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	check("no schedule", request{Spec: ownedFile, Overrides: "train.seed"}, permissions{RegularData: true, Exports: true})
	atPromotion := permissions{RegularData: true, Exports: true, HasSettings: true}
	check("deploy key", request{Spec: ownedFile, Overrides: "deploy.replicas"}, atPromotion)
	if _, err := b.api.SubmitJob(t.Context(), request{Spec: ownedFile, Overrides: "deplyo"}); code(err) != wire.CodeInvalid {
		t.Errorf("unknown override: error = %v, want %s", err, wire.CodeInvalid)
	}

	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: owningFile, KeepDeployment: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := b.api.PauseSchedule(t.Context(), "nightly", wire.CheckRequest{}); err != nil {
		t.Fatal(err)
	}
	const fresh = "fresh: true"
	held := permissions{RegisterOnly: true}
	check("override", request{Spec: owningFile, Overrides: "deploy.replicas"}, permissions{RegisterOnly: true, RegularData: true})
	check("same name", request{Spec: ownedFile}, held)
	check("same name, fresh", request{Spec: ownedFile + fresh, Overrides: "fresh"}, held)
	check("other name", request{Spec: renamed(ownedFile)}, permissions{RegisterOnly: true, Regular: true})
	check("own scores", request{Spec: strings.Replace(ownedFile, "school", "lab", 1)}, permissions{RegisterOnly: true, Exports: true})
	check("fresh", request{Spec: owningFile + fresh, Overrides: "fresh"}, permissions{Regular: true, Exports: true})
	check("release", request{Spec: ownedFile, Release: true}, permissions{Regular: true, Exports: true, HasSettings: true, Replicas: 4})
}

func TestJobAPI_ReleasesTheFirstVersionOfAScheduledModel(t *testing.T) {
	b := newBench(t)
	b.ready()
	b.make("j1", "w1", 0.1)
	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: owningFile}); err != nil {
		t.Fatal(err)
	}
	if reply, err := b.api.Submit(t.Context(), ownedFile); err != nil || reply.OwningSchedule != "" {
		t.Errorf("got %+v, %v; want a job that may release", reply, err)
	}
}

func TestScheduleAPI_RefusesASecondScheduleForAModel(t *testing.T) {
	b := newBench(t)
	b.ready()
	second := renamed(owningFile)
	for _, step := range []struct {
		name    string
		request wire.ScheduleRequest
		refused bool
	}{
		{"first", wire.ScheduleRequest{Spec: owningFile}, false},
		{"second", wire.ScheduleRequest{Spec: second}, true},
		{"second with release", wire.ScheduleRequest{Spec: second, Release: true}, false},
		{"edit of the second", wire.ScheduleRequest{Spec: second + "priority: 1"}, false},
	} {
		_, err := b.api.PutSchedule(t.Context(), step.request)
		if got := err != nil; got != step.refused {
			t.Errorf("%s: error = %v, want a refusal: %t", step.name, err, step.refused)
		}
	}
}

func TestScheduleAPI_RefusesAColleaguesChange(t *testing.T) {
	b := newBench(t)
	b.ready()
	ben := client.New([]string{b.url}, client.Options{Actor: "ben"})
	defer ben.Close()
	const edited = owningFile + "priority: 1"
	for _, step := range []struct {
		name    string
		user    *client.Client
		request wire.ScheduleRequest
		refused bool
		owner   string
	}{
		{"first", b.api, wire.ScheduleRequest{Spec: owningFile}, false, "ann"},
		{"same file", ben, wire.ScheduleRequest{Spec: owningFile}, false, "ann"},
		{"edit", ben, wire.ScheduleRequest{Spec: edited}, true, "ann"},
		{"edit with release", ben, wire.ScheduleRequest{Spec: edited, Release: true}, false, "ben"},
		{"outdated file of the former owner", b.api, wire.ScheduleRequest{Spec: owningFile}, true, "ben"},
	} {
		_, err := step.user.PutSchedule(t.Context(), step.request)
		if got := err != nil; got != step.refused {
			t.Errorf("%s: error = %v, want a refusal: %t", step.name, err, step.refused)
		}
		if s, _ := b.state.Read().Schedule(nil, "nightly"); s.Owner != step.owner {
			t.Errorf("%s: owner = %q, want %q", step.name, s.Owner, step.owner)
		}
	}
}

func TestJobAPI_RefusesAColleaguesFreshEdit(t *testing.T) {
	b := newBench(t)
	b.ready()
	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: owningFile}); err != nil {
		t.Fatal(err)
	}
	ben := client.New([]string{b.url}, client.Options{Actor: "ben"})
	defer ben.Close()
	const fresh = owningFile + "fresh: true\n"
	for name, c := range map[string]struct {
		request wire.SubmitRequest
		want    wire.Code
	}{
		"same file":  {wire.SubmitRequest{Spec: fresh, Overrides: "fresh"}, wire.OK},
		"edit":       {wire.SubmitRequest{Spec: fresh + "priority: 1", Overrides: "fresh"}, wire.CodeConflict},
		"experiment": {wire.SubmitRequest{Spec: fresh + "priority: 1", Overrides: "fresh,priority"}, wire.OK},
	} {
		if _, err := ben.SubmitJob(t.Context(), c.request); code(err) != c.want {
			t.Errorf("%s: error = %v, want the code %q", name, err, c.want)
		}
	}
}

func TestJobAPI_SaysThatAOneOffRunStoresNothing(t *testing.T) {
	b := deployedBench(t)
	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: owningFile}); err != nil {
		t.Fatal(err)
	}
	run, err := b.api.TriggerSchedule(t.Context(), "nightly")
	if err != nil {
		t.Fatal(err)
	}
	task := run.ID + "/extract/0"
	b.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: b.place(task), Outputs: map[string]string{"extraction": "E"}})

	for overrides, want := range map[string]bool{"fresh": false, "fresh,train.seed": true} {
		q := wire.SubmitRequest{Spec: owningFile + "fresh: true", Overrides: overrides, Preflight: &wire.Preflight{}}
		if plan, err := b.api.PlanJob(t.Context(), q); err != nil || plan.ReadOnly != want {
			t.Errorf("%s: planned read_only = %t, %v; want %t", overrides, plan.ReadOnly, err, want)
		}
		reply, err := b.api.SubmitJob(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(reply.Note, "stores nothing"); got != want {
			t.Errorf("%s: note = %q, want a note: %t", overrides, reply.Note, want)
		}
		if warnsOfLoss := strings.Contains(reply.Warning, "discards"); warnsOfLoss == want {
			t.Errorf("%s: warning = %q, want a warning of a loss: %t", overrides, reply.Warning, !want)
		}
	}
}
