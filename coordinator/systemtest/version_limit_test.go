package systemtest

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// limitedCourse drives a course whose pipeline sets register.keep.
type limitedCourse struct {
	*school
	course *courseLedger
}

func withLimitedCourse(t *testing.T, test func(t *testing.T, s limitedCourse)) {
	t.Parallel()
	skipInLightRace(t)
	synctest.Test(t, func(t *testing.T) {
		s := openSchool(t, func(string, ...any) {})
		defer s.close()
		test(t, limitedCourse{s, s.courses[liveCourse]})
	})
}

// limitedPipeline returns a job file of the course.
func limitedPipeline(keep, seed int) string {
	return fmt.Sprintf(coursePipeline, liveCourse, seed, true, "", false, keep, liveCourse)
}

func (s limitedCourse) schedule(spec string) {
	_, err := s.api.PutSchedule(s.t.Context(), wire.ScheduleRequest{Spec: spec})
	s.must(err)
}

// finish waits for the work that a request has started, and checks the invariants.
func (s limitedCourse) finish(_ any, err error) {
	s.t.Helper()
	s.must(err)
	sleep(time.Second) // the IDs of runs have a resolution of one second
	s.settle()
	s.checkInvariants(s.course, 0)
	s.before = s.view()
	if s.violation != nil {
		s.t.Fatal(s.violation)
	}
}

func (s limitedCourse) run() { s.finish(s.api.TriggerSchedule(s.t.Context(), liveCourse)) }

// passDay runs the pipeline with and without new answers, and collects the garbage a day later.
func (s limitedCourse) passDay() {
	for student := range 2 {
		s.must(s.answer(s.course, student))
	}
	s.run()
	s.run()
	s.must(s.shutDownForHours(nil, 1))
	s.finish(nil, nil)
	s.must(s.collectGarbage(nil, 0))
}

// footprint counts what a cluster stores.
type footprint struct{ versions, jobs, datasets, features, results, blobs int }

func (s limitedCourse) footprintAfter(days int) footprint {
	for range days {
		s.passDay()
	}
	files, err := filepath.Glob(filepath.Join(s.dir, s.leader(), "blobs", "??", "*"))
	s.must(err)
	v := s.view()
	f := footprint{len(v.AllVersions()), len(v.Jobs(nil, 0)), len(v.Datasets(nil)), len(v.FeatureSets(nil)), len(v.CachedOutputs()), len(files)}
	s.t.Logf("%s: %+v", time.Now().Format(time.DateOnly), f)
	return f
}

func TestVersionLimit_BoundsRecordsAndBlobs(t *testing.T) {
	tiertest.SkipSlow(t)
	withLimitedCourse(t, func(t *testing.T, s limitedCourse) {
		days := 5
		if isSoak() {
			days = 40
		}
		s.schedule(limitedPipeline(2, 1))
		s.run()
		s.must(s.enrol(s.course, 0))
		s.must(s.resolveWrongKey(s.course, 0))
		early := s.footprintAfter(5)
		s.finish(s.api.Reproduce(t.Context(), liveCourse, 6))
		s.finish(nil, s.erase(s.course, 2)) // not a student of passDay, so each day still rewrites the same parts
		late := s.footprintAfter(days)

		// Each day leaves a segment of the attempt log, its live counts, and an extraction's manifest and plan.
		const blobsPerDay = 4
		const blobsOfErasure = 1 // a segment of the MLflow journal
		if limit := early.blobs + blobsPerDay*days + blobsOfErasure; late.blobs > limit {
			t.Errorf("got %d blobs, want at most %d", late.blobs, limit)
		}
		late.blobs = early.blobs
		if late != early {
			t.Errorf("got %+v, want %+v as before", late, early)
		}
		if _, err := s.api.Erasure(t.Context(), s.erased[0].id); err != nil {
			t.Errorf("the certificate: %v", err)
		}
		kept := s.view().Versions(nil, liveCourse)
		if !kept[0].Starter {
			t.Errorf("the oldest version is %d, want the starter", kept[0].Version)
		}
		for _, v := range kept[1:] {
			s.finish(s.api.Reproduce(t.Context(), liveCourse, v.Version))
		}
	})
}

// wantDeleted checks which versions retention deletes once the grace period has passed, and that a dry run predicts them.
func (s limitedCourse) wantDeleted(when string, want ...int) {
	s.t.Helper()
	s.shutDownFor(24 * time.Hour)
	for _, dryRun := range []bool{true, false} {
		reply, err := s.api.Clean(s.t.Context(), wire.CleanRequest{DryRun: dryRun})
		s.must(err)
		var got []int
		for _, v := range reply.Versions {
			got = append(got, v.Version)
		}
		if !slices.Equal(got, want) {
			s.t.Fatalf("%s, dry run %t: got the versions %v, want %v", when, dryRun, got, want)
		}
	}
}

func TestVersionLimit_FollowsOnlyTheCurrentJobFile(t *testing.T) {
	tiertest.SkipSlow(t)
	withLimitedCourse(t, func(t *testing.T, s limitedCourse) {
		const scheduled = `schedule: "0 3 1 7 *"`
		seed := 0
		file := func(name string, keep int, more string) string {
			const text = "name: %s\nkind: pipeline\ncourse: %s\nsource: {kind: attempts}\nmodel: {kind: rekt, hidden: 32}\n" +
				"train: {workers: 1, epochs: 1, seed: %d}\nregister: {model: %[2]s, keep: %[4]d}\n%s\n"
			seed++
			return fmt.Sprintf(text, name, liveCourse, seed, keep, more)
		}
		runScheduled := func(keep int) {
			s.schedule(file(liveCourse, keep, scheduled))
			s.run()
		}
		submit := func(spec string) { s.finish(s.api.Submit(t.Context(), spec)) }
		s.schedule(file(liveCourse, 0, scheduled))
		s.must(s.enrol(s.course, 0))
		submit(file("other", 0, "")) // version 1
		runScheduled(1)              // 2
		runScheduled(1)              // 3
		runScheduled(0)              // 4
		s.wantDeleted("after removing the key")

		s.schedule(file(liveCourse, 3, scheduled))
		submit(file(liveCourse, 1, scheduled)) // 5
		s.wantDeleted("after a run with overrides")

		s.schedule(file(liveCourse, 3, `schedule: "0 1 * * *"`))
		s.finish(s.api.PauseSchedule(t.Context(), liveCourse, wire.CheckRequest{}))
		from := time.Now().Format(time.RFC3339)
		s.must(s.shutDownForHours(nil, 0))
		s.finish(s.api.Backfill(t.Context(), liveCourse, wire.BackfillRequest{Parallel: 1, From: from, To: time.Now().Format(time.RFC3339)})) // 6
		s.wantDeleted("after a backfill")

		s.schedule(fmt.Sprintf("name: scores\nkind: score\ncourse: %s\nsource: {kind: attempts}\nscore: {model: %[1]s@3}\n%s\n", liveCourse, scheduled))
		runScheduled(2) // 7
		s.wantDeleted("after a scheduled run", 2)

		submit(file(liveCourse, 1, scheduled)) // 8
		s.finish(s.api.DeleteSchedule(t.Context(), liveCourse, wire.CheckRequest{}))
		s.wantDeleted("after deleting the schedule")
		submit(file(liveCourse, 2, "")) // 9
		s.wantDeleted("without a schedule", 4, 5, 6, 7)
	})
}

func TestVersionLimit_PrefersVersionsThatServed(t *testing.T) {
	testFedCourse(t, func(t *testing.T, c fedCourse) {
		for k, gates := range []string{alwaysPromoted, alwaysPromoted, alwaysPromoted, alwaysPromoted, failingGate, failingGate, failingGate} {
			c.run(strings.Replace(fedPipeline("p", monthly, gates, c.upload(20+k)), "promote: true", "promote: true, keep: 3", 1))
		}
		c.must(c.stopIdleVersions(newCourseLedger(exportedCourse), 0))
		c.shutDownFor(23 * time.Hour)
		if reply, err := c.api.Clean(t.Context(), wire.CleanRequest{}); err != nil || len(reply.Versions)+len(reply.Jobs) > 0 {
			t.Errorf("within a day: got %+v, %v; want no deletion", reply, err)
		}
		limitedCourse{school: c.school}.wantDeleted("after a day", 1, 5, 6)
	})
}
