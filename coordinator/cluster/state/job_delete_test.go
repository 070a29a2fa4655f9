package state_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// keeps checks that a deletion is rejected with a conflict, and returns the error text.
func (l *log) keeps(c wire.DeleteJobs) string {
	l.t.Helper()
	before := l.s.Read()
	out := l.apply(wire.CmdDeleteJobs, c)
	if out.Code != wire.CodeConflict {
		l.t.Errorf("%+v: %+v", c, out)
	}
	if len(before.Jobs(nil, 0)) != len(l.s.Read().Jobs(nil, 0)) {
		l.t.Errorf("%+v was refused, and has deleted jobs", c)
	}
	return out.Error
}

func TestDeleteJobs_RemovesAllRecordsOfJob(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 1)
	empty := l.s.Read()
	for _, job := range []string{"j1", "j2"} {
		l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: "p"}, Stages: chain("one", "{}")})
		if job == "j1" {
			if text := l.keeps(wire.DeleteJobs{Jobs: []string{job}}); !strings.Contains(text, "stop it first") {
				t.Error(text)
			}
		}
		l.run(job)
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"j1"}})
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j3", Name: "p"}, Stages: chain("one", "{}")})
	if ran, _ := l.run("j3"); len(ran) != 0 {
		t.Errorf("%v ran again, though j2 stays, which has the same results", ran)
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"j2", "j3"}})
	if out := l.apply(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"j2"}}); out.Code != wire.CodeNotFound {
		t.Errorf("forgotten twice: %+v", out)
	}
	var before, after strings.Builder
	if err := empty.WriteBlobReferrers(&before); err != nil {
		t.Fatal(err)
	}
	if err := l.s.Read().WriteBlobReferrers(&after); err != nil || after.String() != before.String() {
		t.Errorf("%v; there still is\n%s", err, after.String())
	}
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j4", Name: "p"}, Stages: chain("one", "{}")})
	if ran, _ := l.run("j4"); len(ran) != 3 {
		t.Errorf("only %v ran", ran)
	}
}

func TestDeleteJobs_KeepsJobsThatOtherRecordsNeed(t *testing.T) {
	l := registry(t)
	l.version("made", "w1", asIs)
	l.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: wire.Schedule{Name: "p", Next: 9_000_000, When: jobfile.ScheduleSpec{Cron: "0 3 * * 1", Zone: "UTC"}.Filled()}})
	l.must(wire.CmdTriggerSchedule, wire.TriggerSchedule{Schedule: "p", At: 5, Job: wire.Job{ID: "run", Name: "p"}, Stages: chain("one", "{}")})
	l.run("run")
	for job, why := range map[string]string{"made": "has made model rasch@1", "run": "newest run of schedule p"} {
		if text := l.keeps(wire.DeleteJobs{Jobs: []string{job}}); !strings.Contains(text, why) {
			t.Errorf("%s: %s", job, text)
		}
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"made", "run", "never was"}, ByRule: true})
	l.job("made")
	l.job("run")
	l.must(wire.CmdDeleteVersion, wire.DeleteVersion{Model: rasch, Version: 1})
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"made"}})
	if _, ok := l.s.Read().Evaluation(nil, "made/evaluate"); ok {
		t.Error("the evaluation is still there")
	}
}

// imports runs a job of the given kind whose only stage outputs a dataset.
func (l *log) imports(job, kind, dataset string) {
	l.t.Helper()
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: job, Kind: kind}, Stages: []wire.Stage{batch("import")}})
	l.must(wire.CmdTaskResult, wire.TaskResult{
		Task: job + "/import/0", Token: l.place(false, on(job+"/import/0", "a")), Outputs: map[string]string{"dataset": dataset}, Dataset: &wire.Dataset{ID: dataset, Name: job},
	})
}

func TestDeleteJobs_KeepsImportedDatasetUntilDeletedExplicitly(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 1)
	l.imports("i", "import", "d1")
	l.imports("t1", "train", "d1")
	l.imports("t2", "train", "d2")
	has := func() (ids string) {
		for _, d := range l.s.Read().Datasets(nil) {
			ids += d.ID + " "
		}
		return ids
	}
	if text := l.keeps(wire.DeleteJobs{Datasets: []string{"d1"}}); !strings.Contains(text, "job t1") {
		t.Error(text)
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"t1", "t2"}})
	if has() != "d1 " {
		t.Errorf("data sets %s: that of a training goes with it, an imported one does not", has())
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"i"}})
	l.imports("t3", "train", "d1")
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"t3"}})
	if has() != "d1 " {
		t.Errorf("data sets %s once the import is forgotten", has())
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Datasets: []string{"d1"}})
	l.imports("i2", "import", "d3")
	l.imports("t4", "train", "d3")
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Datasets: []string{"d3"}, Jobs: l.s.Read().DatasetJobs("d3")})
	if jobs := l.s.Read().Jobs(nil, 0); has() != "" || len(jobs) != 0 {
		t.Errorf("data sets %s, jobs %v", has(), jobs)
	}
}

func TestDeleteJobs_DeletesDatasetTogetherWithItsTrainingJob(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 1)
	l.imports("t1", "train", "d1")
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Datasets: []string{"d1"}, Jobs: []string{"t1"}})
	v := l.s.Read()
	if datasets, jobs := v.Datasets(nil), v.Jobs(nil, 0); len(datasets) != 0 || len(jobs) != 0 {
		t.Errorf("got the datasets %v and the jobs %v, want none", datasets, jobs)
	}
}

// Store.DryRun previews a command without changing the state.
func TestDryRun_PreviewsCommandWithoutChangingState(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 1)
	l.imports("t", "train", "d")
	before := l.s.Read().Hash()
	env, err := state.Envelope(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"t"}}, "test", "")
	if err != nil {
		t.Fatal(err)
	}
	after, out := l.s.DryRun(env)
	if _, ok := after.Job(nil, "t"); ok || out.Code != wire.OK || l.s.Read().Hash() != before || after.Hash() == before {
		t.Errorf("%+v; there after: %t", out, ok)
	}
}

// Property: a registered version always keeps the job and evaluation needed to reproduce it, and a deleted job leaves
// no records behind.
func TestDeleteJobs_RandomDeletionsKeepVersionsReproducible(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		l := registry(t)
		made := 0
		for k := range rapid.IntRange(1, 25).Draw(rt, "steps") {
			v := l.s.Read()
			pick := func() string {
				if jobs := v.Jobs(nil, 0); len(jobs) > 0 {
					return rapid.SampledFrom(jobs).Draw(rt, "job").ID
				}
				return "none"
			}
			switch rapid.IntRange(0, 5).Draw(rt, "what") {
			case 0:
				made++
				l.version(fmt.Sprint("v", k), fmt.Sprint("w", rapid.IntRange(1, 4).Draw(rt, "weights")), asIs)
			case 1:
				job := fmt.Sprint("j", k)
				l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: "p"}, Stages: chain(rapid.SampledFrom([]string{"one", "two"}).Draw(rt, "content"), "{}")})
				l.run(job)
			case 2:
				l.apply(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{pick()}})
			case 3:
				l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{pick(), pick(), pick()}, ByRule: true})
			case 4:
				l.apply(wire.CmdDeleteVersion, wire.DeleteVersion{Model: rasch, Version: rapid.IntRange(1, made+1).Draw(rt, "version")})
			case 5:
				l.apply(wire.CmdRetryJob, wire.RetryJob{Job: pick(), From: "extract"})
				for _, j := range l.s.Read().OpenJobs() {
					l.run(j.ID)
				}
			}
			l.checkKept(rt)
		}
	})
}

func (l *log) checkKept(rt *rapid.T) {
	v := l.s.Read()
	for _, m := range v.Versions(nil, rasch) {
		_, job := v.Job(nil, m.Job)
		stages := v.Stages(nil, m.Job)
		if _, evaluated := v.Evaluation(nil, m.Evaluation); !job || len(stages) != 2 || !evaluated && m.Evaluation != "" {
			rt.Fatalf("version %d lacks its job %s or its evaluation %q", m.Version, m.Job, m.Evaluation)
		}
	}
	for _, j := range v.Jobs(nil, 0) {
		if len(v.Stages(nil, j.ID)) == 0 {
			rt.Fatalf("job %s has no stages", j.ID)
		}
	}
	if len(v.Jobs(nil, 0)) == 0 {
		var text strings.Builder
		if err := v.WriteBlobReferrers(&text); err != nil || strings.Contains(text.String(), `"job":`) {
			rt.Fatalf("%v; there are no jobs, and still\n%s", err, text.String())
		}
	}
}
