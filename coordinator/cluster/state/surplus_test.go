package state_test

import (
	"fmt"
	"slices"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func (l *log) storeJobFile(hash string) {
	when := jobfile.ScheduleSpec{Cron: "@daily"}.Filled()
	l.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: wire.Schedule{Name: "p", SpecHash: hash, When: when}})
}

// deleteEverything proposes all versions and jobs as surplus, and returns the numbers of the remaining versions.
func (l *log) deleteEverything() (kept []int) {
	c := &wire.Surplus{JobFiles: map[string]string{"p": "limited"}}
	for _, v := range l.s.Read().AllVersions() {
		c.Versions = append(c.Versions, wire.VersionRef{Model: v.Model, Version: v.Version})
	}
	for _, j := range l.s.Read().Jobs(nil, 0) {
		c.Jobs = append(c.Jobs, j.ID)
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{ByRule: true, Surplus: c})
	for _, v := range l.s.Read().Versions(nil, rasch) {
		l.job(v.Job) // fails if the job is gone
		kept = append(kept, v.Version)
	}
	return kept
}

// fiveCandidates returns a log with five versions that nothing uses.
func fiveCandidates(t *testing.T, level int) *log {
	l := registryAt(t, level)
	l.storeJobFile("limited")
	for n := 1; n <= 5; n++ {
		l.version(fmt.Sprint("j", n), fmt.Sprint("w", n), asIs)
	}
	return l
}

func (l *log) forceInTurn(versions ...int) {
	for _, n := range versions {
		l.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: n, Stage: wire.Production, Force: true, Admin: true, Reason: "test"})
	}
}

func TestDeleteSurplus_KeepsNeededVersions(t *testing.T) {
	for name, c := range map[string]struct {
		change func(l *log)
		want   []int
	}{
		"newest":                  {func(*log) {}, []int{5}},
		"production and previous": {func(l *log) { l.forceInTurn(1, 2, 3) }, []int{2, 3, 5}},
		"staging":                 {func(l *log) { l.must(wire.CmdPromote, to(2, wire.Staging)) }, []int{2, 5}},
		"alias":                   {func(l *log) { l.must(wire.CmdSetModel, wire.SetModel{Model: rasch, Version: 3, Alias: "exam"}) }, []int{3, 5}},
		"star":                    {func(l *log) { l.must(wire.CmdMarkJob, wire.MarkJob{Job: "j2", Starred: new(true)}) }, []int{2, 5}},
		"edited file":             {func(l *log) { l.storeJobFile("edited") }, []int{1, 2, 3, 4, 5}},
		"deleted schedule":        {func(l *log) { l.must(wire.CmdDeleteSchedule, wire.DeleteSchedule{Name: "p"}) }, []int{1, 2, 3, 4, 5}},
		"serving and its predecessor": {func(l *log) {
			l.forceInTurn(1, 2)
			l.rollOut(2)
			l.forceInTurn(3, 4, 5)
		}, []int{1, 2, 4, 5}},
		"baseline of a running evaluation": {func(l *log) {
			l.forceInTurn(1)
			l.submit("running", l.lifeOf("w6")...)
			l.forceInTurn(4, 5)
		}, []int{1, 4, 5}},
		"waiting reproduction": {func(l *log) {
			compare := batch("compare", "first")
			compare.Inputs = map[string]string{"manifest": signed("w2").Manifest}
			l.submit("running", batch("first"), compare)
		}, []int{2, 5}},
		"waiting scoring": {func(l *log) {
			score := batch("score", "first")
			score.Kind = stagekind.Score
			score.Settings = settingsOf(l.t, wire.ScoreSettings{Model: rasch, Versions: []string{"3"}})
			l.submit("running", batch("first"), score)
		}, []int{3, 5}},
		"earlier course": {func(l *log) {
			stages := l.lifeOf("w6")
			course := wire.CourseSettings{Course: "renamed", KeepHistory: true}
			stages[1].Settings = settingsOf(l.t, wire.RegisterSettings{Name: rasch, CourseSettings: course})
			l.submit("j6", stages...)
			l.ends("j6", "w6", asIs)
		}, []int{1, 6}},
	} {
		t.Run(name, func(t *testing.T) {
			l := fiveCandidates(t, featurelevel.VersionLimits)
			c.change(l)
			if got := l.deleteEverything(); !slices.Equal(got, c.want) {
				t.Errorf("got the versions %v, want %v", got, c.want)
			}
		})
	}
}

func TestDeleteSurplus_RequiresItsFeatureLevel(t *testing.T) {
	if got := fiveCandidates(t, featurelevel.VersionLimits-1).deleteEverything(); len(got) != 5 {
		t.Errorf("got the versions %v, want all", got)
	}
}

func TestDeleteSurplus_WaitsForErasureCertificates(t *testing.T) {
	l := fiveCandidates(t, featurelevel.VersionLimits)
	check := func(when string, want ...int) {
		if got := l.deleteEverything(); !slices.Equal(got, want) {
			t.Errorf("%s: got the versions %v, want %v", when, got, want)
		}
	}
	l.must(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{{ID: "student", Salt: []byte("salt")}}})
	check("during the search", 1, 2, 3, 4, 5)
	l.eraseFrom(3, true)
	l.must(wire.CmdErase, wire.Erase{Students: []string{"student"}})
	check("before the certificate", 3, 5)
	erased := l.s.Read().ForgottenStudents(nil)[0].Erased
	l.must(wire.CmdPutErasures, wire.PutErasures{Erasures: []wire.StudentErasure{{Student: "student", Erased: erased}}})
	check("after the certificate", 5)
}

func TestDeleteSurplus_KeepsTheJobsThatRunsBuildOn(t *testing.T) {
	l := fiveCandidates(t, featurelevel.VersionLimits)
	submit := func(id string, stages []wire.Stage) {
		l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: "p"}, Stages: stages})
	}
	submit("trained", l.lifeOf("w5"))
	l.ends("trained", "w5", asIs)
	l.version("reevaluated", "w5", asIs)
	for _, run := range [][2]string{{"outdated", "one"}, {"baseline", "two"}, {"quiet", "two"}, {"newest", "two"}} {
		submit(run[0], chain(run[1], "{}"))
		l.run(run[0])
	}
	backfill := chain("two", "{}")[:2]
	backfill[1].Line = ""
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "backfill", Name: "p", Schedule: "p"}, Stages: backfill})
	l.run("backfill")
	l.deleteEverything()
	var got []string
	for _, j := range l.s.Read().JobsNamed(nil, "p", 0) {
		got = append(got, j.ID)
	}
	if want := []string{"backfill", "newest", "baseline", "trained"}; !slices.Equal(got, want) {
		t.Errorf("got the jobs %v, want %v", got, want)
	}
}

func TestDeleteSurplus_KeepsAYearOfLiveCounts(t *testing.T) {
	l := registryAt(t, featurelevel.VersionLimits)
	l.storeJobFile("limited")
	for n := 1; n <= 370; n++ {
		l.version(fmt.Sprint("j", n), fmt.Sprint("w", n), asIs)
		begun := l.must(wire.CmdPutQuestions, wire.PutQuestions{Model: rasch, Version: n})
		seq := uint64(n)
		l.must(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{{ID: fmt.Sprint(n), Student: "s", Skill: "k"}}})
		l.must(wire.CmdSealAttempts, wire.SealAttempts{Segment: wire.AttemptSegment{First: seq, Last: seq, Hash: "segment"}})
		l.must(wire.CmdPutQuestions, wire.PutQuestions{Model: rasch, Version: n, Position: seq, Blob: "sums", Counts: "counts", CheckIndex: begun.Index})
		l.deleteEverything()
	}
	kept := l.s.Read().ModelItemSums(rasch)
	if oldest := kept[0]; len(kept) != 367 || oldest.Version != 4 || oldest.Counts == "" || oldest.Blob != "" {
		t.Errorf("got %d records, beginning with %+v; want 367, beginning with only the counts of version 4", len(kept), oldest)
	}
	l.must(wire.CmdDeleteVersion, wire.DeleteVersion{Model: rasch, All: true})
	if left := l.s.Read().ModelItemSums(rasch); len(left) > 0 {
		t.Errorf("got %d records after deleting all versions, want none", len(left))
	}
}
