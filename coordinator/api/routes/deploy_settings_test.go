package routes_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func TestDeploymentAPI_FirstRunUsesTheEditedSchedule(t *testing.T) {
	const file = `{name: nightly, kind: pipeline, schedule: "@yearly", source: {kind: attempts}, model: {kind: rekt},
  register: {model: rasch, promote: true}, deploy: {replicas: %d}}`
	b := newBench(t)
	b.ready()
	b.make("j1", "w1", 0.1)
	store := func(replicas int) {
		if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: fmt.Sprintf(file, replicas)}); err != nil {
			t.Fatal(err)
		}
	}
	store(2)
	run, err := b.api.TriggerSchedule(t.Context(), "nightly")
	if err != nil {
		t.Fatal(err)
	}
	store(3)
	if _, err := b.api.StartDeployment(t.Context(), "rasch", wire.DeployRequest{Spec: jobfile.DefaultDeploy(), FromJob: run.ID}); err != nil {
		t.Fatal(err)
	}
	if got := b.deployed().Versions[0].Wanted; got != 3 {
		t.Errorf("got %d replicas, want 3", got)
	}
}
