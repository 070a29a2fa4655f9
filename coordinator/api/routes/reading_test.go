package routes_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestScheduleAPI_KeepsTheReadingRulesUntilTheFileChanges(t *testing.T) {
	const (
		start = `{name: nightly, kind: features, schedule: "@yearly", source: {kind: lake, lake: {url: /logs}}, `
		leaky = start + `data: {columns: {id: user_id + problem_id}}}`
		sound = start + `data: {columns: {id: problem_id, id_unique: false}}}`
	)
	b := newBench(t)
	b.ready()
	ctx := t.Context()
	expectVersionOfRun := func(level int) {
		t.Helper()
		run, err := b.api.TriggerSchedule(ctx, "nightly")
		if err != nil {
			t.Fatal(err)
		}
		extract, _ := b.state.Read().Stage(nil, run.ID, "extract")
		if want := stagekind.VersionAt(stagekind.Extract, level); extract.Code != want {
			t.Errorf("version of the extraction = %d, want %d", extract.Code, want)
		}
		b.must(wire.CmdStopJob, wire.StopJob{Job: run.ID})
	}
	if _, err := b.api.Submit(ctx, leaky); code(err) != wire.CodeInvalid {
		t.Errorf("new job: error = %v, want %s", err, wire.CodeInvalid)
	}
	stored := wire.Schedule{Name: "nightly", Kind: "features", Spec: leaky, When: jobfile.ScheduleSpec{Cron: "@yearly"}.Filled()}
	b.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: stored})
	if _, err := b.api.PutSchedule(ctx, wire.ScheduleRequest{Spec: leaky}); err != nil {
		t.Fatalf("unchanged file: %v", err)
	}
	expectVersionOfRun(featurelevel.StrictReading - 1)

	if _, err := b.api.PutSchedule(ctx, wire.ScheduleRequest{Spec: sound}); err != nil {
		t.Fatal(err)
	}
	expectVersionOfRun(wire.FeatureLevel)
	if _, err := b.api.SubmitJob(ctx, wire.SubmitRequest{Spec: leaky, Reproduces: true}); err != nil {
		t.Errorf("certified job: %v", err)
	}
}

// Earlier clients have written out the defaults that a dkt job now leaves open.
func TestScheduleAPI_KeepsTheReadingRulesOfAnUnchangedDKTFile(t *testing.T) {
	const file = `{name: nightly, kind: pipeline, schedule: "@yearly", source: {kind: lake, lake: {url: /logs}}, model: {kind: dkt}}`
	spec, err := jobfile.ParseSpec("job.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	earlier, err := spec.WithoutOpenKeys().Text()
	if err != nil {
		t.Fatal(err)
	}
	current, err := spec.Text()
	if err != nil {
		t.Fatal(err)
	}
	b := newBench(t)
	b.ready()
	stored := wire.Schedule{Name: "nightly", Kind: "pipeline", Spec: earlier, When: spec.Schedule.Filled()}
	b.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: stored})

	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: current}); err != nil {
		t.Fatal(err)
	}

	if s, _ := b.state.Read().Schedule(nil, "nightly"); s.StrictReading {
		t.Error("the schedule reads strictly, want the earlier reading rules")
	}
}
