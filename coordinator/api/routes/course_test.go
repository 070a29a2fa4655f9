package routes_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/wire"
)

func TestJobAPI_RefusesASecondModelWithoutACourse(t *testing.T) {
	const file = `{name: %[1]s, kind: pipeline, schedule: "@yearly", source: {kind: attempts}, model: {kind: rekt},
  register: {model: %[1]s, promote: true}, deploy: {replicas: 1}, keep_history: %[2]t}`
	b := newBench(t)
	b.ready()
	ctx := t.Context()
	if _, err := b.api.PutSchedule(ctx, wire.ScheduleRequest{Spec: fmt.Sprintf(file, "latin", false)}); err != nil {
		t.Fatal(err)
	}
	second := fmt.Sprintf(file, "music", false)
	if _, err := b.api.Plan(ctx, second); code(err) != wire.CodeInvalid {
		t.Errorf("plan: error = %v, want %s", err, wire.CodeInvalid)
	}
	if _, err := b.api.Submit(ctx, second); code(err) != wire.CodeInvalid {
		t.Errorf("job: error = %v, want %s", err, wire.CodeInvalid)
	}
	if _, err := b.api.PutSchedule(ctx, wire.ScheduleRequest{Spec: second}); code(err) != wire.CodeInvalid {
		t.Errorf("schedule: error = %v, want %s", err, wire.CodeInvalid)
	}
	if _, err := b.api.PutSchedule(ctx, wire.ScheduleRequest{Spec: fmt.Sprintf(file, "music", true)}); err != nil {
		t.Fatalf("schedule with keep_history: %v", err)
	}
	if _, err := b.api.TriggerSchedule(ctx, "latin"); err != nil {
		t.Errorf("run of the first schedule: %v", err)
	}
}
