package routes_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const leakySchedule = `{name: nightly, kind: features, schedule: "@yearly", source: {kind: lake, lake: {url: /logs}}, ` +
	`data: {columns: {id: user_id + problem_id}}}`

func TestScheduleAPI_RunsAnOldScheduleByTheCurrentRules(t *testing.T) {
	b := newBench(t)
	b.ready()
	stored := wire.Schedule{Name: "nightly", Kind: "features", Spec: leakySchedule, When: jobfile.ScheduleSpec{Cron: "@yearly"}.Filled()}
	b.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: stored})

	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: leakySchedule}); code(err) != wire.CodeInvalid {
		t.Errorf("unchanged file: error = %v, want %s", err, wire.CodeInvalid)
	}
	run, err := b.api.TriggerSchedule(t.Context(), "nightly")
	if err != nil {
		t.Fatal(err)
	}
	extract, _ := b.state.Read().Stage(nil, run.ID, "extract")
	if want := stagekind.VersionAt(stagekind.Extract, wire.FeatureLevel); extract.Code != want {
		t.Errorf("version of the extraction = %d, want %d", extract.Code, want)
	}
}

func TestJobAPI_AcceptsTheStudentInTheIDOnlyOfACertifiedJob(t *testing.T) {
	b := newBench(t)
	b.ready()
	if _, err := b.api.Submit(t.Context(), leakySchedule); code(err) != wire.CodeInvalid {
		t.Errorf("new job: error = %v, want %s", err, wire.CodeInvalid)
	}
	if _, err := b.api.SubmitJob(t.Context(), wire.SubmitRequest{Spec: leakySchedule, Reproduces: true}); err != nil {
		t.Errorf("certified job: %v", err)
	}
}
