package expand_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

const yearly = "schedule: '@yearly'\n"

// scheduledModel returns a cluster in which the model schedulertest.Rasch has a schedule of the same name.
func scheduledModel(t *testing.T) *schedulertest.Traffic {
	t.Helper()
	h := schedulertest.NewTraffic(t, 1)
	s := mustExpand(t, modelFile(schedulertest.Rasch, yearly), expand.Run{})
	stored := wire.Schedule{Name: s.Spec.Name, Kind: "pipeline", Spec: s.Text, When: s.Spec.Schedule.Filled(), Next: 1}
	h.Must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: stored})
	return h
}

func TestLimitToRegistration_SparesOnlyReleasesAndTheSchedulesFile(t *testing.T) {
	type outcome struct {
		RegisterOnly bool
		Role         wire.RunRole
	}
	regular := outcome{Role: wire.RegularRun}
	oneOff := outcome{RegisterOnly: true, Role: wire.Experiment}
	for name, c := range map[string]struct {
		keys                  string
		role                  wire.RunRole
		release, noProduction bool
		want                  outcome
	}{
		"the schedule's file":   {keys: yearly, role: wire.RegularRun, want: regular},
		"an override":           {keys: yearly, role: wire.Experiment, want: oneOff},
		"without the schedule":  {role: wire.RegularRun, want: oneOff},
		"a release":             {role: wire.RegularRun, release: true, want: regular},
		"no production version": {role: wire.RegularRun, noProduction: true, want: regular},
	} {
		t.Run(name, func(t *testing.T) {
			h := scheduledModel(t)
			if !c.noProduction {
				h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 1, Stage: wire.Production})
			}
			s := mustExpand(t, modelFile(schedulertest.Rasch, c.keys), expand.Run{})
			submitted := wire.SubmitJob{Job: wire.Job{Role: c.role}, Stages: s.Stages}
			q := wire.SubmitRequest{Spec: s.Text, Release: c.release}
			if _, err := expand.LimitToRegistration(h.Store.Read(), &q, &s.Spec, &submitted); err != nil {
				t.Fatal(err)
			}
			j := submitted.Job
			if diff := cmp.Diff(c.want, outcome{j.RegisterOnly, j.Role}); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestCheckSecondSchedule_RefusesOnlyAnotherName(t *testing.T) {
	v := scheduledModel(t).Store.Read()
	spec := mustExpand(t, modelFile(schedulertest.Rasch, yearly), expand.Run{}).Spec
	if err := expand.CheckSecondSchedule(v, spec); err != nil {
		t.Errorf("the stored schedule: %v", err)
	}
	spec.Name = "copy"
	if err := expand.CheckSecondSchedule(v, spec); err == nil {
		t.Error("a second schedule was accepted, want an error")
	}
}
