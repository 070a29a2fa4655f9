package state_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestRoleOf_RecognisesOverridesOfAllClients(t *testing.T) {
	t.Parallel()
	spec := &jobfile.Spec{Name: "weekly", Schedule: jobfile.ScheduleSpec{Cron: "0 3 * * 1"}}
	l := newLogAt(t, featurelevel.CurrentDatasets)
	l.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: wire.Schedule{Name: spec.Name, When: spec.Schedule, Spec: "stored"}})
	previous := newLogAt(t, featurelevel.CurrentDatasets-1)
	for _, c := range []struct {
		request wire.SubmitRequest
		want    wire.RunRole
	}{
		{wire.SubmitRequest{Spec: "stored"}, wire.RegularRun},
		{wire.SubmitRequest{Overrides: "fresh,source.accept_gap", KeepDeployment: true}, wire.RegularRun},
		{wire.SubmitRequest{Overrides: "fresh,train.seed"}, wire.Experiment},
		{wire.SubmitRequest{Spec: "stored", KeepDeployment: true}, wire.Experiment},
		{wire.SubmitRequest{Spec: "stored", Extends: "study"}, wire.Experiment},
		{wire.SubmitRequest{Spec: "edited"}, wire.Experiment},
	} {
		if got := l.s.Read().RoleOf(&c.request, spec); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.request, got, c.want)
		}
		if got := previous.s.Read().RoleOf(&c.request, spec); got != "" {
			t.Errorf("%+v: got %q during an upgrade, want no role", c.request, got)
		}
	}
}
